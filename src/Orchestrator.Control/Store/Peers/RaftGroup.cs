using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Store.RaftLog;
using Orchestrator.Execution;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Store.Peers;

/// <summary>
/// The Raft group: it runs DotNext's algorithm over this project's own connections, and answers the requests of the
/// other members.
/// </summary>
internal sealed class RaftGroup : RaftCluster<Peer>
{
    // The log category is that of DotNext, so that one filter applies to all its messages.
    private const string LogCategory = "DotNext.Net.Cluster.Consensus.Raft.RaftCluster";
    private const int CatchUpRounds = 10, PollMs = 10;

    private readonly StoreOptions _options;
    private readonly MemberFile _memberFile;
    private readonly EndPoint _self;
    private readonly Channel<IClusterConfiguration<EndPoint>> _memberLists = Channel.CreateUnbounded<IClusterConfiguration<EndPoint>>();
    private readonly Dictionary<FrameKind, Ballot> _ballots = [];
    private readonly Lock _ballotLock = new();
    private Task _following = Task.CompletedTask;
    private PeerListener? _listener;
    private long _lastRead;

    private readonly DiskRoom _room;
    private readonly LogWitness _witness;

    public RaftGroup(StoreOptions options, MemberFile members, SnapshotDirectory snapshots, DiskRoom room, LogWitness witness)
        : base(new Timing(options))
    {
        (_options, _memberFile, Snapshots, _room, _witness) = (options, members, snapshots, room, witness);
        _self = RaftAddress.Parse(options.PublicAddress);
        Logger = options.Loggers.CreateLogger(LogCategory);
        Heartbeats = new HeartbeatTimer(TimeProvider.System, BeginHeartbeat);
    }

    public SnapshotDirectory Snapshots { get; }

    public HeartbeatTimer Heartbeats { get; }

    /// <summary>Returns the cluster's state as this server knows it now.</summary>
    public required Func<ClusterState> State { get; init; }

    /// <summary>
    /// The time that an election waits for the vote of a member that does not answer. All other requests wait this long
    /// for a connection.
    /// </summary>
    public TimeSpan VoteTimeout => _options.RequestTimeout;

    /// <summary>The longest time without progress while entries or a snapshot are sent to a member.</summary>
    public TimeSpan SilenceTimeout => _options.ElectionTimeoutMax;

    /// <summary>
    /// The other members that did not answer this server's last request. A follower sends requests only if it has no
    /// leader, so usually only the leader's list is complete.
    /// </summary>
    public IReadOnlyList<UnreachableMember> Unreachable =>
        [.. from peer in Members where peer is { IsRemote: true, UnreachableSince: not null } select new UnreachableMember(RaftAddress.Format(peer.EndPoint), peer.UnreachableSince!.Value)];

    /// <summary>The Raft addresses of the members that have missed several heartbeats of this leader. They count as
    /// unreachable only later.</summary>
    public IReadOnlyList<string> Late =>
        [.. Members.Where(peer => peer.IsRemote && peer.IsLate).Select(peer => RaftAddress.Format(peer.EndPoint))];

    /// <summary>The sum of <see cref="Peer.LogRequests"/>, or null if this server leads no other one.</summary>
    public long? LogRequests =>
        !LeadershipToken.IsCancellationRequested && Members.Where(p => p.IsRemote).ToList() is { Count: > 0 } others
            ? others.Aggregate((long?)0, (sum, peer) => sum + peer.LogRequests) : null;

    /// <summary>The number of the newest wait for a majority, such as <see cref="ReadBarrierAsync"/>.</summary>
    public long LastRead => Volatile.Read(ref _lastRead);

    protected override ILogger Logger { get; }

    public override async Task StartAsync(CancellationToken token = default)
    {
        IRaftCluster.SetConfigurationStorage(AuditTrail, _memberFile);
        await ApplyMembersAsync(await _memberFile.LoadAsync(token).ConfigureAwait(false), token).ConfigureAwait(false);
        _memberFile.ConfigurationChanged += _memberLists.Writer.WriteAsync;
        _following = FollowMembersAsync();
        await base.StartAsync(token).ConfigureAwait(false);
        _listener = new(_options, this);
        StartFollowing();
    }

    public override async Task StopAsync(CancellationToken token = default)
    {
        if (LifecycleToken.IsCancellationRequested)
            return;
        if (_listener is not null)
            await _listener.DisposeAsync().ConfigureAwait(false);
        _memberFile.ConfigurationChanged -= _memberLists.Writer.WriteAsync;
        _memberLists.Writer.TryComplete();
        await _following.ConfigureAwait(false);
        await base.StopAsync(token).ConfigureAwait(false);
        Heartbeats.Dispose();
    }

    /// <summary>
    /// Returns whether another server may send Raft requests to this one. If this server is the only member of the
    /// group, it accepts none. Otherwise servers that were given up as lost could overwrite its data.
    /// </summary>
    public bool Accepts(X509Certificate? sender) =>
        !(_memberFile.Members is { Count: 1 } members && members.Contains(_self))
        && (sender is null || _options.Refuses?.Invoke(sender, State()) != true);

    /// <summary>Adds a voter. Returns false if the server did not get all entries in time.</summary>
    public async Task<bool> AddMemberAsync(EndPoint address, CancellationToken token)
    {
        using var joiner = PeerAt(address);
        return await AddMemberAsync(joiner, CatchUpRounds, _memberFile, p => p.EndPoint, token).ConfigureAwait(false);
    }

    /// <summary>Removes a voter. Returns false if the server is not a member.</summary>
    public async Task<bool> RemoveMemberAsync(EndPoint address, CancellationToken token)
    {
        if (Members.FirstOrDefault(p => p.EndPoint.Equals(address)) is not { } leaving)
            return false;
        leaving.IsLeaving = true;
        try
        {
            return await RemoveMemberAsync(ClusterMemberId.FromEndPoint(address), _memberFile, p => p.EndPoint, token)
                .ConfigureAwait(false);
        }
        catch
        {
            leaving.IsLeaving = false;
            throw;
        }
    }

    /// <summary>Waits until a majority of the members that stay has answered a new request, so that their queues have
    /// room for the next round. The wait ends before the leaving member would miss its leader.</summary>
    public async Task AwaitStayingMembersAsync(CancellationToken token)
    {
        var (read, began) = (Interlocked.Increment(ref _lastRead), Stopwatch.GetTimestamp());
        var staying = Members.Where(p => !p.IsLeaving).ToList();
        while (!IsConfirmed(read, staying) && Stopwatch.GetElapsedTime(began) < VoteTimeout)
            await Task.Delay(PollMs, token).ConfigureAwait(false);
    }

    public Ballot BallotFor(FrameKind step, Peer peer)
    {
        lock (_ballotLock)
        {
            if (!_ballots.TryGetValue(step, out var ballot) || !ballot.TryAsk(peer))
            {
                _ballots[step] = ballot = new(Members.Count);
                ballot.TryAsk(peer);
            }
            return ballot;
        }
    }

    /// <summary>
    /// Waits until the state has all committed entries, and a majority has accepted this leader since the call began.
    /// It is cancelled or returns if the leadership is lost. DotNext's barrier can end before any follower has
    /// answered, so it is repeated in that case.
    /// </summary>
    public async Task ReadBarrierAsync(Leadership leadership, CancellationToken token)
    {
        var read = Interlocked.Increment(ref _lastRead);
        // DotNext keeps a thread busy for each read of a former leader, until that server knows another leader.
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(token, leadership.Lost);
        do
            await ApplyReadBarrierAsync(ReadBarrierType.Strong, leading.Token).ConfigureAwait(false);
        while (!IsConfirmed(read, Members) && !leadership.Lost.IsCancellationRequested);
    }

    /// <summary>Returns whether a round is held up by a member without which the group could go on.</summary>
    public bool IsMajorityWaiting()
    {
        var members = Members;
        return members.Count > 2 && members.Count(p => !p.IsRemote || p.AwaitsHeartbeat) > members.Count / 2;
    }

    /// <summary>Sends entries to the followers now, and does not wait for the next heartbeat.</summary>
    public async void Hurry()
    {
        try
        {
            await ForceReplicationAsync(LifecycleToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LeaderOperationException or OperationCanceledException or ObjectDisposedException)
        {
            // This server is no longer the leader, so it must send nothing.
        }
    }

    public async Task<Answer> OnVoteAsync(Hello sender, VoteRequest request, CancellationToken token)
    {
        var vote = await VoteAsync(IdOf(sender), request.Term, request.LastIndex, request.LastTerm, sender.StateVersion, token).ConfigureAwait(false);
        NoteVote();
        return new(vote.Term, (byte)(vote.Value ? 1 : 0), 0);
    }

    public async Task<Answer> OnPreVoteAsync(Hello sender, VoteRequest request, CancellationToken token)
    {
        var vote = await PreVoteAsync(IdOf(sender), request.Term + 1, request.LastIndex, request.LastTerm, sender.StateVersion, token)
            .ConfigureAwait(false);
        return new(vote.Term, (byte)vote.Value, 0);
    }

    public async Task<Answer> OnSynchronizeAsync(SynchronizeRequest request, CancellationToken token)
    {
        var index = await SynchronizeAsync(request.CommitIndex, token).ConfigureAwait(false);
        return new(AuditTrail.Term, (byte)(index is null ? 0 : 1), index ?? 0);
    }

    public async Task<Answer> OnAppendAsync(Hello sender, AppendRequest request, CancellationToken token)
    {
        var committed = AuditTrail.LastCommittedEntryIndex;
        var (prevIndex, prevTerm, entries) = FollowerLog.WithoutCommitted(request, committed);
        if (entries.Length > 0 && !_room.HasRoomFor(request.Entries.Length))
            // The disk of this follower is full, so it refuses the entries. It answers nevertheless, so that the leader
            // treats it as alive and sends them again later.
            return new(await OnHeartbeatAsync(sender, request.Term, token).ConfigureAwait(false), (byte)HeartbeatResult.Rejected, committed);
        var result = await AppendEntriesAsync(
            IdOf(sender), request.Term, new LogEntryProducer<WireEntry>(entries), prevIndex, prevTerm, request.CommitIndex, sender.StateVersion, token)
            .ConfigureAwait(false);
        var rejected = result.Value.Result == HeartbeatResult.Rejected;
        var last = rejected ? FollowerLog.NextToTry(prevIndex, result.Value.LastIndex, committed) : result.Value.LastIndex;
        return new(result.Term, (byte)result.Value.Result, last);
    }

    /// <summary>
    /// Records that the leader of this term is alive, even if it sends no entries. Returns this server's term.
    /// </summary>
    public async Task<long> OnHeartbeatAsync(Hello sender, long term, CancellationToken token)
    {
        var result = await AppendEntriesAsync(IdOf(sender), term, new LogEntryProducer<WireEntry>(), 0, 0, 0, sender.StateVersion, token)
            .ConfigureAwait(false);
        return result.Term;
    }

    /// <summary>
    /// Answers a leader that offers a snapshot. Returns null if the leader should send it. Otherwise returns the answer
    /// to send, for example because this server already has these entries, or has no room.
    /// </summary>
    public Answer? OnSnapshotOffered(SnapshotRequest offer)
    {
        var term = AuditTrail.Term;
        if (offer.Term < term)
            return new(term, (byte)HeartbeatResult.Rejected, 0);
        if (offer.Index <= AuditTrail.LastCommittedEntryIndex)
            return new(term, (byte)HeartbeatResult.Replicated, offer.Index);
        // The disk needs room for two copies. The snapshot is first received and then saved, before the old one is
        // deleted.
        return _room.HasRoomFor(2 * offer.Length) ? null : new(term, (byte)HeartbeatResult.Rejected, offer.Index);
    }

    public async Task<Answer> OnSnapshotReceivedAsync(Hello sender, SnapshotRequest request, string path, CancellationToken token)
    {
        await InstallConfigurationAsync(request.Term, new BinaryTransferObject(request.Members), request.MembersVersion, token).ConfigureAwait(false);
        var snapshot = new ReceivedSnapshot(path, request.SnapshotTerm, request.Length);
        var result = await InstallSnapshotAsync(IdOf(sender), request.Term, snapshot, request.Index, sender.StateVersion, token).ConfigureAwait(false);
        // This server refuses a snapshot if it has committed newer entries meanwhile. Answer as if it had accepted the
        // snapshot, so that the leader continues with the entries after it.
        return result.Value == HeartbeatResult.Rejected && OnSnapshotOffered(request) is { } answer ? answer : new(result.Term, (byte)result.Value, request.Index);
    }

    /// <summary>
    /// Returns whether this server has room on its disk, and the end of its log. A server whose disk is full asks the
    /// others for this, to find out whether one of them can lead instead.
    /// </summary>
    public Answer OnRoom()
    {
        var (term, index) = Entries.LastEntry();
        return new(term, (byte)(_room.IsFull ? 0 : 1), index);
    }

    /// <summary>
    /// Returns whether this server should not lead, because its disk is full and another server can lead. That server
    /// must have room on its disk, and all entries of this one.
    /// </summary>
    public async Task<bool> ShouldStandBackAsync(CancellationToken token)
    {
        if (!_room.IsFull)
            return false;
        var own = Entries.LastEntry();
        var others = await Task.WhenAll(Members.Where(p => p.IsRemote).Select(p => p.AskRoomAsync(token))).ConfigureAwait(false);
        return others.Any(o => o is { Value: 1 } answer && (answer.Term, answer.Index).CompareTo(own) >= 0);
    }

    public async Task<bool> HandOverAsync(CancellationToken token) =>
        await ShouldStandBackAsync(token).ConfigureAwait(false) && await ResignAsync(token).ConfigureAwait(false);

    public async Task StepDownAsync(CancellationToken token) => await ResignAsync(token).ConfigureAwait(false);

    /// <summary>
    /// Records this server's vote in the witness file, so that the next start notices if the log's vote file was lost.
    /// </summary>
    public void NoteVote() => _witness.Vote(VoteFile.Read(Path.Combine(_options.Directory, "wal")));

    private EntryLog Entries => ((DurableLog)AuditTrail).Log;

    private static ClusterMemberId IdOf(Hello sender) => ClusterMemberId.FromEndPoint(RaftAddress.Parse(sender.Address));

    // A leader begins a round for a caller that lacks commits. Unlike Hurry, this does not join the queue of readers.
    private void BeginHeartbeat() => SynchronizeAsync(commitIndex: -1, LifecycleToken).AsTask().Detach();

    private static bool IsConfirmed(long read, IReadOnlyCollection<Peer> members) =>
        members.Count(p => !p.IsRemote || p.ConfirmedRead >= read) > members.Count / 2;

    private Peer PeerAt(EndPoint address)
    {
        var hello = new Hello(_options.PublicAddress, AuditTrail.Version);
        return new(this, address, isRemote: !address.Equals(_self), () => new(address, hello, _options.Tls?.Client, VoteTimeout));
    }

    private async Task FollowMembersAsync()
    {
        await foreach (var members in _memberLists.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            await ApplyMembersAsync(members, LifecycleToken).ConfigureAwait(false);
            // A new member learns of its addition by the next heartbeat.
            Hurry();
        }
    }

    private async Task ApplyMembersAsync(IClusterConfiguration<EndPoint> members, CancellationToken token)
    {
        var change = await ChangeConfigurationAsync(token).ConfigureAwait(false);
        await using (change.ConfigureAwait(false))
        {
            var known = change.Members.Values.ToImmutableDictionary(p => p.EndPoint);
            foreach (var (address, peer) in known)
                if (!members.Members.Contains(address))
                    change.MarkAsRemoved(peer);
            foreach (var address in members.Members.Where(a => !known.ContainsKey(a)))
                change.MarkAsAdded(PeerAt(address));
        }
    }

    private sealed class Timing(StoreOptions options) : IClusterMemberConfiguration
    {
        public ElectionTimeout ElectionTimeout { get; } = new()
        {
            LowerValue = (int)options.ElectionTimeout.TotalMilliseconds,
            UpperValue = (int)options.ElectionTimeoutMax.TotalMilliseconds,
        };

        // This period only matters without followers, see HeartbeatTimer.
        public double HeartbeatThreshold => 0.6;

        public bool Standby => false;

        public bool IsLeaderLeaseEnabled => false;
    }
}
