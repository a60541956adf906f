using System.Net;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Store.Peers;
using Orchestrator.Control.Store.RaftLog;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Control.Store;

/// <summary>
/// The objects that <see cref="RaftNode"/> uses, but that continue to exist when it is closed and opened again after an
/// error. <paramref name="Failed"/> is called if an entry cannot be applied.
/// </summary>
internal sealed record NodeSurroundings(
    StateFeed Feed, DigestCheck Digests, LawCheck Laws, ClusterTime Time, LeadershipWatch Leadership,
    Action<Exception> Failed);

/// <summary>
/// This server as a member of the Raft group. It has the log, the state that is computed from it, and DotNext's cluster
/// object. All of these are opened and closed together.
/// </summary>
internal sealed class RaftNode : IAsyncDisposable
{
    private static readonly TimeSpan RaisePause = TimeSpan.FromMilliseconds(100);

    private readonly ILogger _log;
    private readonly Parts _parts;
    private readonly DurableLog _entries;
    private readonly RaftGroup _cluster;
    private readonly LeadershipWatch _leadership;
    private readonly StateFeed _feed;
    private readonly Func<CancellationToken, Task<bool>> _mayRaise;
    private readonly Action<Exception> _failed;
    private readonly CancellationTokenSource _closing = new();
    private readonly long _soloTerm;
    private volatile Exception? _failure;
    private volatile TaskCompletionSource? _resignation;
    private readonly Task _following;

    private RaftNode(StoreOptions options, NodeSurroundings around, Parts parts, RaftGroup cluster, long soloTerm)
    {
        _log = options.Loggers.CreateLogger<RaftNode>();
        (_parts, Machine, _entries) = (parts, parts.Machine, parts.Entries);
        (_cluster, _soloTerm, _leadership, _failed) = (cluster, soloTerm, around.Leadership, around.Failed);
        (_feed, _mayRaise) = (around.Feed, options.MayRaiseOldData);
        _following = FollowLeadershipAsync();
    }

    public ChangeMachine Machine { get; }

    /// <summary>
    /// The error because of which this Raft node must be closed and opened again, or null if it works.
    /// </summary>
    public Exception? Failure => _failure ?? _entries.Log.Failure;

    public ulong Term => (ulong)((IPersistentState)_entries).Term;

    public string? LeaderRaftAddress =>
        _cluster.Leader is { } leader && (leader.IsRemote || _resignation?.Task.IsCompleted != true)
            ? RaftAddress.Format(leader.EndPoint) : null;

    public IReadOnlyList<UnreachableMember> Unreachable => _cluster.Unreachable;

    public IReadOnlyList<string> Late => _cluster.Late;

    public IReadOnlyList<string> Members =>
        [.. _parts.MemberFile.Members.Select(RaftAddress.Format).Order(StringComparer.Ordinal)];

    /// <summary>
    /// Opens the data and joins the Raft group. To begin a new group, <paramref name="first"/> is the address of this
    /// server, which becomes the only member. Otherwise it is null.
    /// </summary>
    /// <exception cref="DamagedDataException">The data must not be used.</exception>
    public static async Task<RaftNode> StartAsync(StoreOptions options, EndPoint? first, NodeSurroundings around, DiskRoom room, CancellationToken cancellation)
    {
        var self = RaftAddress.Parse(options.PublicAddress);
        var memberPath = Path.Combine(options.Directory, "members");
        if (options.ContinuesAlone)
            await MemberFile.ReplaceAsync(memberPath, self, DataCheck.LastIndex(options.Directory), cancellation)
                .ConfigureAwait(false);
        var memberFile = await OpenMembersAsync(options.Directory, memberPath, first, cancellation).ConfigureAwait(false);
        var snapshots = new SnapshotDirectory(Path.Combine(options.Directory, "snapshots"));
        var machine = new ChangeMachine(options, snapshots, memberFile, around);
        await RestoreAsync(machine, snapshots).ConfigureAwait(false);
        var witness = DataCheck.Run(options.Directory, snapshots.Newest, memberPath, options.Loggers.CreateLogger<RaftNode>());
        // The witness file has a copy of the list of members, with which the server detects lost data. The list must be
        // on the disk before its copy. Otherwise it would seem damaged after a power failure.
        memberFile.ConfigurationChanged += async (_, token) =>
            witness.Members(await File.ReadAllBytesAsync(memberPath, token).ConfigureAwait(false));
        var log = new LogParts(Path.Combine(options.Directory, "wal"), snapshots, witness, machine.ApplyAsync);
        var entries = new DurableLog(log, machine.InstallAsync);
        var cluster = new RaftGroup(options, memberFile, snapshots, room, witness)
        {
            AuditTrail = entries,
            State = () => around.Feed.State,
        };
        var parts = new Parts(snapshots, machine, memberFile, entries, witness);
        var soloTerm = 0L;
        try
        {
            // Read the log before the group starts, because the log may contain a newer list of members.
            await entries.InitializeAsync(cancellation).ConfigureAwait(false);
            if (options.Seed is { } seed && entries.Log.Last == 0)
                await BeginWithAsync(entries, seed, cancellation).ConfigureAwait(false);
            soloTerm = await ElectAloneAsync(entries, memberFile, self, cancellation).ConfigureAwait(false);
            cluster.NoteVote();
            await cluster.StartAsync(cancellation).ConfigureAwait(false);
        }
        catch
        {
            await CloseAsync(parts, cluster).ConfigureAwait(false);
            throw;
        }
        return new(options, around, parts, cluster, soloTerm);
    }

    public async Task ReplicateAsync(
        byte[] entry, ProposalBatch? batch, Leadership leadership, CancellationToken cancellation) =>
        await _cluster.ReplicateAsync(new BinaryLogEntry { Content = entry, Term = (long)leadership.Term, Context = batch }, cancellation)
            .ConfigureAwait(false);

    /// <inheritdoc cref="RaftGroup.ReadBarrierAsync"/>
    public Task ReadBarrierAsync(Leadership leadership, CancellationToken cancellation) =>
        _cluster.ReadBarrierAsync(leadership, cancellation);

    /// <summary>
    /// Hands the leadership to another server, if one has room on its disk and all entries of this server.
    /// </summary>
    public Task<bool> HandOverAsync(CancellationToken cancellation) => _cluster.HandOverAsync(cancellation);

    /// <inheritdoc cref="RaftGroup.LogRequests"/>
    public long? LogRequests => _cluster.LogRequests;

    /// <summary>Ends the leader's work at once, because DotNext first waits for a disk that may hang.</summary>
    public Task StepDownAsync(CancellationToken cancellation)
    {
        _resignation?.TrySetResult();
        return _cluster.StepDownAsync(cancellation);
    }

    /// <summary>Adds a voter. Returns false if the server did not get all entries in time.</summary>
    public Task<bool> AddMemberAsync(EndPoint member, CancellationToken cancellation) => _cluster.AddMemberAsync(member, cancellation);

    /// <summary>Removes a voter. Returns false if the server is not a member.</summary>
    public Task<bool> RemoveMemberAsync(EndPoint member, CancellationToken cancellation) => _cluster.RemoveMemberAsync(member, cancellation);

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _following.ConfigureAwait(false);
        await CloseAsync(_parts, _cluster).ConfigureAwait(false);
        _closing.Dispose();
    }

    private static async Task CloseAsync(Parts parts, RaftGroup cluster)
    {
        await cluster.StopAsync(CancellationToken.None).ConfigureAwait(false);
        await cluster.DisposeAsync().ConfigureAwait(false);
        await parts.Entries.DisposeAsync().ConfigureAwait(false);
        await parts.Machine.DisposeAsync().ConfigureAwait(false);
        parts.Witness.Dispose();
        parts.MemberFile.Dispose();
        parts.Snapshots.Dispose();
    }

    private static async Task<MemberFile> OpenMembersAsync(string directory, string path, EndPoint? first, CancellationToken cancellation)
    {
        if (!File.Exists(path) && DataCheck.IsUsed(directory))
            throw new DamagedDataException(path, "it is missing");
        try
        {
            return await MemberFile.OpenAsync(path, first, cancellation).ConfigureAwait(false);
        }
        // DotNext reads this file without checks, so a truncated file can cause several kinds of exceptions.
        catch (Exception e) when (e is not OperationCanceledException && new FileInfo(path) is { Exists: true })
        {
            throw new DamagedDataException(path, "it contains no list of servers", e);
        }
    }

    private static async Task RestoreAsync(ChangeMachine machine, SnapshotDirectory snapshots)
    {
        try
        {
            await machine.RestoreAsync().ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            throw new DamagedDataException(snapshots.Newest!.Path, (e.InnerException ?? e).Message, e);
        }
        // A newer release wrote this snapshot, so this release cannot read it. The snapshot is not damaged. So keep the
        // data, and do not join the cluster again with an empty directory.
        catch (NotSupportedException e)
        {
            throw new InvalidDataException($"{snapshots.Newest!.Path}: {e.Message}", e);
        }
    }

    /// <summary>
    /// Begins the log of a restored cluster with the snapshot from the backup, as if a leader had sent it. The cluster
    /// continues after the snapshot's index and term, so that revisions never go back.
    /// </summary>
    private static async Task BeginWithAsync(DurableLog entries, SnapshotFile seed, CancellationToken cancellation)
    {
        await ((IPersistentState)entries).UpdateTermAsync(seed.Term, resetLastVote: true, cancellation)
            .ConfigureAwait(false);
        await ((IAuditTrail<IRaftLogEntry>)entries).AppendAsync(
            new ReceivedSnapshot(seed.Path, seed.Term, seed.Length!.Value), seed.Index, cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Begins a new Raft term if this server is the only member. DotNext makes such a server the leader again in its
    /// old term. Changes from its earlier leadership must be refused, but without a new term they could not be
    /// recognized.
    /// </summary>
    private static async Task<long> ElectAloneAsync(DurableLog entries, MemberFile file, EndPoint self, CancellationToken cancellation) =>
        file.Members.Count == 1 && file.Members.Contains(self)
            ? await ((IPersistentState)entries).IncrementTermAsync(ClusterMemberId.FromEndPoint(self), cancellation).ConfigureAwait(false)
            : 0;

    private async Task FollowLeadershipAsync()
    {
        try
        {
            while (true)
            {
                var lost = await _cluster.WaitForLeadershipAsync(_closing.Token).ConfigureAwait(false);
                var term = LeadershipTerm();
                if (lost.IsCancellationRequested)
                    continue;
                _log.LogInformation("this server is the leader now, in term {Term}", term);
                await LeadAsync(term, lost).ConfigureAwait(false);
                _log.LogInformation("this server is no longer the leader, after term {Term}", term);
            }
        }
        catch (OperationCanceledException) when (_closing.IsCancellationRequested)
        {
            // The server is closing, so it no longer needs to know whether it is the leader.
        }
        catch (Exception e) when (FailureOfDisk(e) is not null)
        {
            _failure = e;
        }
        catch (Exception e)
        {
            _log.LogCritical(e, "this server cannot find out any more whether it is the leader: it stops");
            _failed(e);
        }
    }

    /// <summary>
    /// Returns the term in which this server leads. This is the term of the last committed entry, because a new leader
    /// first commits an entry of its own. The term of the log may already be higher if the server is about to lose the
    /// leadership. If this server is the only one, it may have no such entry yet, so <c>_soloTerm</c> is used.
    /// </summary>
    private long LeadershipTerm() => Math.Max(_soloTerm, _entries.Log.TermAt(_entries.Log.Committed));

    private async Task LeadAsync(long term, CancellationToken lost)
    {
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(lost);
        var resignation = _resignation = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var leadership = new Leadership((ulong)term, leading.Token);
        if (await RaiseOldLevelAsync(leadership).ConfigureAwait(false))
            _leadership.Gain(leadership);
        var ended = WhenLostAsync(lost);
        await Task.WhenAny(ended, resignation.Task).ConfigureAwait(false);
        await leading.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ended.ConfigureAwait(false);
        _resignation = null;
    }

    /// <summary>
    /// Raises the data of an old release to the level of the last one, before anything else learns that this server
    /// leads. So no decision is ever made at a lower level. A majority is enough, because older servers are refused.
    /// </summary>
    /// <returns>False if the leadership has ended meanwhile.</returns>
    private async Task<bool> RaiseOldLevelAsync(Leadership leadership)
    {
        using var until = CancellationTokenSource.CreateLinkedTokenSource(leadership.Lost, _closing.Token);
        while (_feed.State.FormatLevel < ReleaseWindow.OldestLevel && !until.IsCancellationRequested)
        {
            var raise = new Change { NowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), Term = leadership.Term };
            raise.Operations.Add(
                new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = ReleaseWindow.OldestLevel } });
            var entry = new ChangeEntry(Guid.NewGuid(), [raise], ReleaseWindow.OldestLevel).ToBytes();
            try
            {
                if (await _mayRaise(until.Token).ConfigureAwait(false))
                    await ReplicateAsync(entry, batch: null, leadership, until.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (FailureOfDisk(e) is null)
            {
                _log.LogDebug("the format level of the old data is not raised yet: {Reason}", e.Message);
            }
            await Task.Delay(RaisePause, until.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return !until.IsCancellationRequested;
    }

    private async Task WhenLostAsync(CancellationToken lost)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = lost.UnsafeRegister(_ => ended.TrySetResult(), null);
        await ended.Task.WaitAsync(_closing.Token).ConfigureAwait(false);
    }

    /// <summary>Returns the disk error that caused a failure, or null if the disk is not the cause.</summary>
    private static IOException? FailureOfDisk(Exception? e) => e as IOException ?? (e is null ? null : FailureOfDisk(e.InnerException));

    private sealed record Parts(SnapshotDirectory Snapshots, ChangeMachine Machine, MemberFile MemberFile, DurableLog Entries, LogWitness Witness);
}
