using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Store.Members;

public sealed record StoreOptions
{
    public static readonly TimeSpan DefaultElectionTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The directory of the log, the snapshots and the member list. It is created if it is missing.</summary>
    public required string Directory { get; init; }

    /// <summary>The "ip:port" on which Raft listens.</summary>
    public required string ListenAddress { get; init; }

    /// <summary>
    /// The "host:port" under which the other servers reach this one. It is the member's identity and must not change.
    /// </summary>
    public required string PublicAddress { get; init; }

    /// <summary>
    /// True to create a cluster that consists of this server. It has no effect if the directory has a list of members.
    /// Otherwise the server waits until the leader of a cluster adds it.
    /// </summary>
    public bool Bootstrap { get; init; }

    /// <summary>
    /// The state from a backup with which a restored cluster begins, or null for other clusters. It is ignored if the
    /// log already has entries.
    /// </summary>
    internal SnapshotFile? Seed { get; init; }

    /// <summary>
    /// True if this server must become the only member of its Raft group, because the others are lost. It then commits
    /// all entries of its log, because a majority may have committed them already.
    /// </summary>
    public bool ContinuesAlone { get; init; }

    /// <summary>
    /// Returns true if another server must be refused, for example because its certificate was revoked. The arguments
    /// are that certificate and the present state. If the function is null, all servers of the cluster are accepted.
    /// </summary>
    public Func<X509Certificate, ClusterState, bool>? Refuses { get; init; }

    /// <summary>
    /// True if this server has been in a cluster before. An empty directory then means that its data was lost, and not
    /// that the server is new.
    /// </summary>
    public bool IsMember { get; init; }

    /// <summary>Returns false while a server answers that could not read the raised data of an old release.</summary>
    public Func<CancellationToken, Task<bool>> MayRaiseOldData { get; init; } = _ => Task.FromResult(true);

    /// <summary>The options for mutual TLS between servers, or null for plain TCP.</summary>
    public StoreTls? Tls { get; init; }

    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>The shortest silence of the leader after which a follower begins an election.</summary>
    public TimeSpan ElectionTimeout { get; init; } = DefaultElectionTimeout;
    public TimeSpan ElectionTimeoutMax => ElectionTimeout * 2;

    /// <summary>
    /// The time that an election waits for the vote of a server that does not answer. It ends earlier if a majority has
    /// voted for the candidate. Sending entries and snapshots has no such limit. The receiver must only show progress
    /// at least every <see cref="ElectionTimeoutMax"/>. It is also the wait for a new connection, and a leader resigns
    /// if its majority misses that. So it grows with the election timeout, which busy servers raise.
    /// </summary>
    public TimeSpan RequestTimeout { get => field == default ? ElectionTimeout * 0.7 : field; init; }

    /// <summary>After this time without a commit, the result of a proposal is reported as unknown.</summary>
    public TimeSpan ProposeTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The limit for adding or removing a server. It includes the copy of the data to a new one.</summary>
    public TimeSpan MembershipTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// After this many entries or bytes, a snapshot is written. The log entries that it covers are then deleted.
    /// </summary>
    public int SnapshotEntries { get; init; } = 8192;
    public int SnapshotBytes { get; init; } = 4 << 20;

    /// <summary>
    /// The interval at which the leader publishes a digest of its state, by which the other servers check theirs. It
    /// also publishes one after <see cref="DigestEntries"/> entries.
    /// </summary>
    public TimeSpan DigestInterval { get; init; } = TimeSpan.FromSeconds(30);
    public int DigestEntries { get; init; } = 10_000;

    /// <summary>
    /// The number of latest changes that readers can get one by one. Slower readers must start again from the state.
    /// </summary>
    public int WatchedChanges { get; init; } = 1024;

    /// <summary>
    /// The steps by which this server leaves the group and joins it again with empty data. They are used if its data is
    /// damaged, or if its state differs from the others. If this is null, an operator must do that.
    /// </summary>
    public RejoinSteps? Rejoin { get; init; }
}

/// <summary>
/// The TLS options for both sides of a connection between servers. Their callbacks choose the present certificate for
/// each handshake. <paramref name="Refused"/> is called with the address of a server that failed the handshake.
/// <paramref name="IsValid"/> checks the certificate of an open connection again, because it may have been revoked
/// after the handshake.
/// </summary>
public sealed record StoreTls(
    SslServerAuthenticationOptions Server, SslClientAuthenticationOptions Client, Action<EndPoint?>? Refused = null,
    Func<X509Certificate?, bool>? IsValid = null);

/// <summary>
/// The steps by which a server replaces its data. <paramref name="Leave"/> asks the leader to remove this server from
/// the group. <paramref name="Join"/> asks the leader to add the server again, and is called when the server's Raft
/// port is open. Each step is repeated until it succeeds. <paramref name="HasOthers"/> returns false if this server is
/// the only one, because then no other server has the data.
/// </summary>
public sealed record RejoinSteps(Func<CancellationToken, Task> Leave, Func<CancellationToken, Task> Join, Func<bool>? HasOthers = null);
