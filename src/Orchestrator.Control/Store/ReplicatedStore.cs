using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store.Members;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Store;

/// <summary>The state of the cluster, which is the same on every server. Only the leader changes it.</summary>
public sealed partial class ReplicatedStore : IAsyncDisposable
{
    /// <summary>The largest size of a change. A log entry must fit into one chunk of the log's files.</summary>
    public const int ChangeBytesMax = 2 << 20;

    private readonly StoreOptions _options;
    private readonly ILogger _log;
    private readonly StateFeed _feed;
    private readonly LeadershipWatch _leadership = new();
    private readonly ProposalQueue _proposals;
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _closing = new();
    private readonly DiskRoom _room;
    private volatile RaftNode? _node;
    private Task _digests = Task.CompletedTask;
    private Task _checking = Task.CompletedTask;

    private ReplicatedStore(StoreOptions options)
    {
        _options = options;
        _log = options.Loggers.CreateLogger<ReplicatedStore>();
        _feed = new(options.WatchedChanges);
        Laws = new(_log);
        _proposals = new(CommitAsync, TimeProvider.System);
        _diverged = new(options.Directory);
        _room = DiskRoom.Of(options.Directory);
    }

    /// <summary>
    /// The applied state of this server. It may be outdated on a follower, and on the leader without <see
    /// cref="ReadBarrierAsync"/>.
    /// </summary>
    public ClusterState State => _feed.State;

    internal LawCheck Laws { get; }

    internal ClusterTime Time { get; } = new(TimeProvider.System);

    public bool IsLeader => _leadership.Current is not null;

    public bool IsFull => _room.IsFull;

    public ulong Term => _node?.Term ?? 0;

    /// <summary>The Raft address of the leader, or null if no leader is known.</summary>
    public string? LeaderRaftAddress => _node?.LeaderRaftAddress;

    /// <summary>
    /// Completes with an error when the store can do no more work. The process must be restarted then.
    /// </summary>
    public Task Completion => _completion.Task;

    /// <exception cref="InvalidDataException">The data on disk is damaged or has a newer format.</exception>
    public static async Task<ReplicatedStore> OpenAsync(StoreOptions options, CancellationToken cancellation)
    {
        Directory.CreateDirectory(options.Directory);
        var store = new ReplicatedStore(options);
        if (options.ContinuesAlone)
            store._diverged.Unmark();
        if (store._diverged.IsMarked)
            store.BeginRejoin();
        else
            await store.StartOrRejoinAsync(options.Bootstrap, cancellation).ConfigureAwait(false);
        store._digests = store.PublishDigestsAsync();
        store._checking = store.CheckRegularlyAsync();
        return store;
    }

    /// <summary>
    /// Proposes a change. Returns when it is on the disks of a majority and applied here. The result may be a refusal.
    /// </summary>
    /// <exception cref="NotLeaderException">The change was not proposed, because this server does not lead.</exception>
    /// <exception cref="NoRoomException">The change was not proposed, because this server leads but its disk is
    /// full.</exception>
    /// <exception cref="OutcomeUnknownException">The change was proposed but may be lost. The caller can propose it
    /// again with the same request id.</exception>
    public async Task<ChangeResult> ProposeAsync(Change change, CancellationToken cancellation)
    {
        if (!IsLeader)
            throw NotLeader();
        var proposal = new Proposal(change);
        if (proposal.Size > ChangeBytesMax)
            return TooLarge(proposal.Size);
        // While the disk is nearly full, accept only the changes that the leader itself makes. By these changes, the
        // cluster reacts to failed nodes.
        if (change.Term == 0 ? _room.IsFull : !_room.HasRoomFor(proposal.Size))
            throw new NoRoomException($"the leader at {_options.PublicAddress} accepts no changes: {_room.Reason}");
        return await _proposals.ProposeAsync(proposal, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Waits until <see cref="State"/> contains all changes that were acknowledged by any server before this call.
    /// </summary>
    /// <exception cref="NotLeaderException">This server does not lead or has stopped leading. The caller must read at
    /// the leader.</exception>
    public async Task ReadBarrierAsync(CancellationToken cancellation)
    {
        if (_leadership.Current is not { } leadership || _node is not { } node)
            throw NotLeader();
        try
        {
            await node.ReadBarrierAsync(leadership, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (IsLossOfLeadership(e) && !cancellation.IsCancellationRequested)
        {
            throw NotLeader();
        }
        // If this server has lost the leadership since the first check, DotNext has asked the new leader instead. That
        // server may have lost the leadership, too, without knowing it. So the state may be outdated.
        if (leadership.Lost.IsCancellationRequested)
            throw NotLeader();
    }

    /// <summary>Waits until this server leads and has applied all earlier committed changes.</summary>
    public Task<Leadership> WaitForLeadershipAsync(CancellationToken cancellation) => _leadership.WaitAsync(cancellation);

    /// <summary>Waits for a state that is newer than <paramref name="revision"/>.</summary>
    public Task<ClusterState> WaitForRevisionAfterAsync(ulong revision, CancellationToken cancellation) =>
        _feed.WaitForRevisionAfterAsync(revision, cancellation);

    /// <summary>Waits until the state may be newer than <paramref name="revision"/>, or the time is over.</summary>
    public Task WaitForChangeAsync(ulong revision, TimeSpan longest, CancellationToken cancellation) =>
        _feed.WaitForChangeAsync(revision, longest, cancellation);

    /// <summary>
    /// Returns all changes after <paramref name="fromRevision"/> in order, and waits for further ones. It works on
    /// every server.
    /// </summary>
    public IAsyncEnumerable<StateChange> WatchAsync(ulong fromRevision, CancellationToken cancellation) =>
        _feed.WatchAsync(fromRevision, cancellation);

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _proposals.DisposeAsync().ConfigureAwait(false);
        await _digests.ConfigureAwait(false);
        await _checking.ConfigureAwait(false);
        await _rejoining.ConfigureAwait(false);
        if (_node is { } node)
            await node.DisposeAsync().ConfigureAwait(false);
        _completion.TrySetResult();
    }

    private Task<RaftNode> StartNodeAsync(bool bootstrap, CancellationToken cancellation)
    {
        var first = bootstrap ? RaftAddress.Parse(_options.PublicAddress) : null;
        var around = new NodeSurroundings(
            _feed, new(_feed, _log, OnDiverged), Laws, Time, _leadership, e => _completion.TrySetException(e));
        return RaftNode.StartAsync(_options, first, around, _room, cancellation);
    }

    private async Task CommitAsync(ProposalBatch batch)
    {
        if (_leadership.Current is not { } leadership || _node is not { } node)
            throw NotLeader();
        Change[] changes = [.. batch.Proposals.Select(p => p.Change)];
        var entry = new ChangeEntry(batch.Id, changes, ChangeEntry.LevelOf(State, changes)).ToBytes();
        using var timeout = new TimeLimit(_options.ProposeTimeout, _closing.Token);
        try
        {
            await node.ReplicateAsync(entry, batch, leadership, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // The change may be committed although waiting for it has failed. If it has results, it was applied, and
            // the caller gets them.
            if (batch.Results is null)
                throw new OutcomeUnknownException(
                    $"{CallFailures.UnknownResult}: {ExplainUnknown(timeout.Token.IsCancellationRequested)}", e);
        }
        if (batch.Results is null)
            throw new OutcomeUnknownException("another leader's entry replaced this one");
    }

    private string ExplainUnknown(bool isLate) => (_room.IsFull, isLate) switch
    {
        (true, _) => _room.Reason,
        (_, true) => $"the servers have not stored it within {_options.ProposeTimeout.TotalSeconds:0} s, "
            + "because a disk stalls or too few servers answer",
        _ => "the server has lost its leadership or the majority",
    };

    private NotLeaderException NotLeader() => new(IsLeader ? null : LeaderRaftAddress);

    private static bool IsLossOfLeadership(Exception e) =>
        e is LeaderOperationException or MemberUnavailableException
            or OperationCanceledException or ObjectDisposedException;

    private ChangeResult TooLarge(int size) => new()
    {
        Revision = State.Revision,
        Refusal = new()
        {
            Kind = RefusalKind.Invalid,
            Message =
                $"this change is too large ({size} bytes, and at most {ChangeBytesMax} are accepted); split the stack "
                + "into several",
        },
    };
}
