using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using DotNext.IO;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Orchestrator.Control.Store.Members;

namespace Orchestrator.Control.Store.Peers;

/// <summary>
/// The connections to another member of the Raft group. Votes have their own connection, so that an election never
/// waits for entries or a snapshot. All errors become <see cref="MemberUnavailableException"/>, because DotNext handles
/// no others.
/// </summary>
internal sealed class Peer : IRaftClusterMember, IDisposable
{
    private static readonly Task s_never = new TaskCompletionSource().Task;
    private readonly RaftGroup _group;
    private readonly PeerConnection _votes;
    private readonly PeerConnection _log;
    private readonly Reachability _reachability = new();
    private IRaftClusterMember.ReplicationState _state;
    private long _begun, _ended, _confirmedRead;

    public Peer(RaftGroup group, EndPoint address, bool isRemote, Func<PeerConnection> connection)
    {
        (_group, EndPoint, IsRemote) = (group, address, isRemote);
        (_votes, _log) = (connection(), connection());
    }

    public event Action<ClusterMemberStatusChangedEventArgs>? MemberStatusChanged
    {
        add { }
        remove { }
    }

    public EndPoint EndPoint { get; }

    public bool IsRemote { get; }

    /// <summary>True from the start of the member's removal.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>The time at which the member stopped answering, or null if it answered the last request.</summary>
    public DateTimeOffset? UnreachableSince => _reachability.LostAt;

    public bool IsLate => _reachability.IsLate;

    public bool AwaitsHeartbeat => LogRequests is not null && _reachability.IsQuiet;

    /// <summary>The number of finished requests with entries or heartbeats, or null if one is under way.</summary>
    public long? LogRequests =>
        Volatile.Read(ref _ended) is var ended && ended == Volatile.Read(ref _begun) ? ended : null;

    /// <summary>The number of the last read after whose start the member has accepted this server as leader.</summary>
    public long ConfirmedRead => Volatile.Read(ref _confirmedRead);

    public bool IsLeader => ReferenceEquals(_group.Leader, this);

    public ClusterMemberStatus Status => ClusterMemberStatus.Unknown;

    ref IRaftClusterMember.ReplicationState IRaftClusterMember.State => ref _state;

    public async Task<Result<bool>> VoteAsync(long term, long lastLogIndex, long lastLogTerm, CancellationToken token)
    {
        var answer = await ElectAsync(FrameKind.Vote, new(term, lastLogIndex, lastLogTerm), 1, token).ConfigureAwait(false);
        return new() { Term = answer.Term, Value = answer.Value != 0 };
    }

    public async Task<Result<PreVoteResult>> PreVoteAsync(long term, long lastLogIndex, long lastLogTerm, CancellationToken token)
    {
        var answer = await ElectAsync(FrameKind.PreVote, new(term, lastLogIndex, lastLogTerm), (byte)PreVoteResult.Accepted, token)
            .ConfigureAwait(false);
        return new() { Term = answer.Term, Value = (PreVoteResult)answer.Value };
    }

    public async Task<Result<ReplicationStatus>> AppendEntriesAsync<TEntry, TList>(
        long term, TList entries, long prevLogIndex, long prevLogTerm, long commitIndex, CancellationToken token)
        where TEntry : IRaftLogEntry
        where TList : IReadOnlyList<TEntry>
    {
        var chunk = entries.Count == 0 ? EntryChunk.Empty : (EntryChunk)(object)entries;
        var request = new AppendRequest(term, prevLogIndex, prevLogTerm, commitIndex, chunk.Count, chunk.Bytes);
        var answer = await AskLogAsync(term, c => AppendAsync(c, request), token).ConfigureAwait(false);
        return new() { Term = answer.Term, Value = new() { Result = ResultOf(answer, isPart: chunk.IsPartial), LastIndex = answer.Index } };
    }

    public async Task<Result<HeartbeatResult>> InstallSnapshotAsync(
        long term, IRaftLogEntry snapshot, long snapshotIndex, IDataTransferObject configuration, long configurationVersion, CancellationToken token)
    {
        var members = await configuration.ToByteArrayAsync(token: token).ConfigureAwait(false);
        var answer = await AskLogAsync(term, SendAsync, token).ConfigureAwait(false);
        return new() { Term = answer.Term, Value = ResultOf(answer, isPart: true) };

        async Task<Answer> SendAsync(Conversation conversation)
        {
            var file = ((SnapshotFile)snapshot).Open();
            await using (file.ConfigureAwait(false))
                return await SnapshotSender.SendAsync(
                    conversation, new(term, snapshotIndex, snapshot.Term, file.Length, configurationVersion, members), file).ConfigureAwait(false);
        }
    }

    public async Task<long?> SynchronizeAsync(long commitIndex, CancellationToken token)
    {
        if (!IsRemote)
            return null;
        var answer = await AskVotesAsync(c => Ask(c, FrameKind.Synchronize, new SynchronizeRequest(commitIndex)), s_never, token).ConfigureAwait(false);
        return answer.Value == 0 ? null : answer.Index;
    }

    /// <summary>
    /// Asks the member whether its disk has room, and for its last entry (<see cref="RaftGroup.OnRoom"/>). Returns
    /// null if the member does not answer, or if its version does not know this request.
    /// </summary>
    public async Task<Answer?> AskRoomAsync(CancellationToken token)
    {
        try
        {
            return await AskVotesAsync(c => Ask(c, FrameKind.Room, default(RoomRequest)), s_never, token).ConfigureAwait(false);
        }
        catch (MemberUnavailableException)
        {
            return null;
        }
    }

    /// <summary>
    /// Does nothing, because there is nothing left to cancel. DotNext already cancels these requests by their
    /// cancellation token.
    /// </summary>
    public ValueTask CancelPendingRequestsAsync() => ValueTask.CompletedTask;

    public ValueTask<IReadOnlyDictionary<string, string>> GetMetadataAsync(bool refresh = false, CancellationToken token = default) =>
        new(new Dictionary<string, string>());

    public Task<bool> ResignAsync(CancellationToken token) => Task.FromResult(false);

    public void Dispose()
    {
        _votes.Dispose();
        _log.Dispose();
    }

    private static async Task<Answer> Ask<TMessage>(Conversation conversation, FrameKind kind, TMessage request)
        where TMessage : IMessage
    {
        await conversation.SendAsync(kind, request).ConfigureAwait(false);
        return await conversation.ReceiveAnswerAsync().ConfigureAwait(false);
    }

    private async Task<Answer> AppendAsync(Conversation conversation, AppendRequest request)
    {
        await conversation.SendAsync(FrameKind.Append, request).ConfigureAwait(false);
        return await conversation.ReceiveAnswerAsync(_group.IsMajorityWaiting).ConfigureAwait(false);
    }

    private async Task<Answer> ElectAsync(FrameKind kind, VoteRequest request, byte granted, CancellationToken token)
    {
        var ballot = _group.BallotFor(kind, this);
        var answer = IsRemote
            ? await AskVotesAsync(c => Ask(c, kind, request), ballot.Decided, token).ConfigureAwait(false)
            : await OwnVoteAsync(kind, request.Term, granted, token).ConfigureAwait(false);
        if (answer.Value == granted)
            ballot.Grant();
        return answer;
    }

    private async Task<Answer> OwnVoteAsync(FrameKind kind, long term, byte granted, CancellationToken token)
    {
        if (kind == FrameKind.Vote)
            _group.NoteVote();
        // If this server's disk is full, another server should become the leader. DotNext ends the election of this
        // server when it gets the answer RejectedByLeader.
        else if (await _group.ShouldStandBackAsync(token).ConfigureAwait(false))
            return new(term, (byte)PreVoteResult.RejectedByLeader, 0);
        return new(term, granted, 0);
    }

    /// <summary>
    /// Asks the member for its vote. The method returns as soon as the election is decided. The request still runs to
    /// its end, because its connection would have to be closed if it was cancelled.
    /// </summary>
    private async Task<Answer> AskVotesAsync(Func<Conversation, Task<Answer>> exchange, Task decided, CancellationToken token)
    {
        try
        {
            var answer = _votes.AskAsync(exchange, _group.VoteTimeout, CancellationToken.None);
            await Task.WhenAny(answer, decided).WaitAsync(_group.VoteTimeout, token).ConfigureAwait(false);
            if (!answer.IsCompleted)
                throw new MemberUnavailableException(this, "the election was decided before this server answered");
            return _reachability.Answered(await answer.ConfigureAwait(false));
        }
        catch (Exception e) when (IsUnreachable(e))
        {
            token.ThrowIfCancellationRequested();
            _reachability.Failed();
            throw new MemberUnavailableException(this, innerException: e);
        }
    }

    private async Task<Answer> AskLogAsync(
        long term, Func<Conversation, Task<Answer>> exchange, CancellationToken token)
    {
        var read = _group.LastRead;
        Interlocked.Increment(ref _begun);
        _group.Heartbeats.NoteRequest();
        try
        {
            var answer = await _log.AskAsync(exchange, _group.SilenceTimeout, token).ConfigureAwait(false);
            if (answer.Term <= term)
                Volatile.Write(ref _confirmedRead, read);
            _reachability.Answered(answer);
            if (IsLeaving)
                await _group.AwaitStayingMembersAsync(token).ConfigureAwait(false);
            return answer;
        }
        catch (Exception e) when (IsUnreachable(e))
        {
            token.ThrowIfCancellationRequested();
            _reachability.Failed();
            throw new MemberUnavailableException(this, innerException: e);
        }
        finally
        {
            Interlocked.Increment(ref _ended);
        }
    }

    /// <summary>
    /// Converts the member's answer for DotNext. If only a part of the entries was sent, members have different last
    /// entries. DotNext would then compute a wrong commit index. So the answer must not count towards the majority, and
    /// the rest of the entries is sent at once.
    /// </summary>
    private HeartbeatResult ResultOf(Answer answer, bool isPart)
    {
        var result = (HeartbeatResult)answer.Value;
        if (!isPart || result is not (HeartbeatResult.Replicated or HeartbeatResult.ReplicatedWithLeaderTerm))
            return result;
        _group.Hurry();
        return HeartbeatResult.Replicated;
    }

    private static bool IsUnreachable(Exception e) => e is IOException or SocketException or AuthenticationException or TimeoutException
        or InvalidDataException or ObjectDisposedException or OperationCanceledException;
}
