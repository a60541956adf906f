using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// The connection of the leader to one agent. It keeps the messages that wait to be sent, and the newest state for the
/// agent.
/// </summary>
/// <param name="nodeId">The agent's node.</param>
/// <param name="running">The replicas that run on the node when the session begins.</param>
internal sealed class AgentSession(string nodeId, IEnumerable<string>? running = null) : IDisposable
{
    private const int RemarksMost = 100;
    private static readonly TimeSpan s_leastPause = TimeSpan.FromMilliseconds(10);

    private readonly Channel<ServerMessage> _outbox = Channel.CreateBounded<ServerMessage>(64);
    private readonly Channel<ClusterView> _views = Channel.CreateBounded<ClusterView>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
    private readonly CancellationTokenSource _superseded = new();
    private readonly NodeAssignments _assignments = new(nodeId, running);
    private readonly Confirmations _confirmations = new();
    private readonly ConcurrentDictionary<ulong, TaskCompletionSource<bool>> _asked = new();
    private readonly HashSet<string> _remarked = new(StringComparer.Ordinal);
    private ulong _lastAsked;
    private Cluster? _told;
    private StandbyOrders? _orders;
    private DataOrders _data = new DataOrders();
    private volatile bool _isAssigned;
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string NodeId => nodeId;

    /// <summary>An agent ends its session if another message comes before the answer to its registration.</summary>
    public bool IsRegistered { get; set; }
    public CancellationToken Superseded => _superseded.Token;

    /// <summary>Completes when the session has ended. The agent cannot answer any more then, so nobody must wait for
    /// it.</summary>
    public Task Over => _over.Task;

    /// <summary>The newest revision of the cluster's state whose service endpoints the node has applied. The node sends
    /// requests to the backends of this revision.</summary>
    public ulong ConfirmedRevision => _confirmations.Revision;

    public void Confirm(ulong revision) => _confirmations.Confirm(revision);

    /// <summary>The node's current problems, as sentences for users.</summary>
    public IReadOnlyList<string> Troubles { get; set; } = [];

    /// <summary>Containers that users started by hand on the node, in networks of the cluster.</summary>
    public IReadOnlyList<Guest> Guests { get; set; } = [];

    /// <summary>An id of the agent's process. It changes with each start of the agent.</summary>
    public string Process { get; init; } = "";

    /// <summary>The node's newest report on its snapshots, or null if it never had any.</summary>
    public StandbyReport? Standbys { get; set; }

    /// <summary>The node's newest report on services that can sleep, or null if it has sent none.</summary>
    public SleepReport? Sleep { get; set; }

    /// <summary>Sends the orders unless the agent has them. If too many messages wait, a later call sends them.
    /// </summary>
    public void Order(StandbyOrders orders)
    {
        if (_isAssigned && !orders.Equals(_orders) && _outbox.Writer.TryWrite(new() { Standbys = orders }))
            _orders = orders;
    }

    public void Order(DataOrders orders)
    {
        if (_isAssigned && !orders.Equals(_data) && _outbox.Writer.TryWrite(new ServerMessage { Data = orders }))
            _data = orders;
    }

    /// <summary>Sends the question unless too many messages wait. It is repeated anyway.</summary>
    public void Ask(PeerTrial trial) => _outbox.Writer.TryWrite(new ServerMessage { TryPeer = trial });

    public void Supersede() => _superseded.Cancel();

    /// <summary>
    /// Asks the agent whether it is alive. Returns false if it did not answer in time, or if the session ended.
    /// </summary>
    public async Task<bool> AnswersAsync(TimeSpan patience, CancellationToken cancellation)
    {
        var (number, answer) = (Interlocked.Increment(ref _lastAsked), new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously));
        using var limit = new TimeLimit(patience, cancellation);
        _asked[number] = answer;
        try
        {
            await SendAsync(new ServerMessage { Ping = new Ping { Number = number } }, limit.Token);
            return !Over.IsCompleted && await answer.Task.WaitAsync(limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
        finally
        {
            _asked.TryRemove(number, out _);
        }
    }

    public void Answered(Ping pong) => _asked.GetValueOrDefault(pong.Number)?.TrySetResult(true);

    /// <summary>Tells the agent which of its reports were ignored, and why.</summary>
    /// <returns>The reasons that were not sent before in this session.</returns>
    public IReadOnlyList<string> Remark(IReadOnlyList<string> texts)
    {
        if (texts.Count == 0 || _remarked.Count >= RemarksMost)
            return [];
        IReadOnlyList<string> news = [.. texts.Where(_remarked.Add)];
        if (news.Count > 0)
            _outbox.Writer.TryWrite(new ServerMessage { Ignored = new() { Reasons = { news } } });
        return news;
    }

    public void Show(ClusterView view) => _views.Writer.TryWrite(view);

    /// <summary>Decides which heartbeats may be confirmed to the agent. Without confirmations, the agent stops replicas
    /// that must not run twice, because the cluster may have replaced them.</summary>
    public ConfirmedBeat Beat { get; } = new();

    /// <summary>
    /// Answers a heartbeat. If too many messages wait to be sent, the answer is dropped. With
    /// <paramref name="measure"/>, the agent must report the resource use of its replicas.
    /// </summary>
    public void Acknowledge(
        Heartbeat heartbeat, bool measure, long clusterMs, int authorityStep = 0, bool isFull = false,
        bool isDrained = false) =>
        _outbox.Writer.TryWrite(new ServerMessage
        {
            HeartbeatAck = new()
            {
                ConfirmedSentMs = Beat.Hear(heartbeat.SentMs), Measure = measure, ClusterMs = clusterMs,
                AuthorityStep = authorityStep, CannotCommit = isFull, Drained = isDrained,
            },
        });

    public ValueTask SendAsync(ServerMessage message, CancellationToken cancellation) => _outbox.Writer.WriteAsync(message, cancellation);

    /// <summary>
    /// Sends the agent all assignments of its node, and then only the changes. Several changes within a short time
    /// become one message.
    /// </summary>
    public async Task AssignAsync(ClusterView first, CancellationToken cancellation)
    {
        EndIfRemoved(first);
        _told = first.State.Cluster;
        var whole = await ViewGate.RunAsync(() => _assignments.Whole(first), cancellation);
        _confirmations.Tell(whole.Revision, whole);
        await SendAsync(new ServerMessage { Assignments = whole }, cancellation);
        Beat.Tell(first.State.Revision);
        _isAssigned = true;
        await foreach (var view in _views.Reader.ReadAllAsync(cancellation))
        {
            EndIfRemoved(view);
            await TellServersAsync(view.State.Cluster, cancellation);
            var difference = await ViewGate.RunAsync(() => _assignments.Difference(view), cancellation);
            _confirmations.Tell(view.State.Revision, difference);
            if (difference is not null)
                await SendAsync(new ServerMessage { Assignments = difference }, cancellation);
            Beat.Tell(view.State.Revision);
            if (difference is not null)
                await Task.Delay(s_leastPause, cancellation);
        }
    }

    // Ends the session if the node was removed although its agent still runs. The agent then connects again and
    // registers the node anew.
    private void EndIfRemoved(ClusterView view)
    {
        if (_assignments.IsRemoved(view))
            throw new RpcException(new Status(StatusCode.Aborted, $"node {nodeId} was removed"));
    }

    /// <summary>
    /// Sends the servers' addresses to the agent if they have changed. Otherwise the agent could end up with only
    /// outdated addresses.
    /// </summary>
    private async Task TellServersAsync(Cluster? cluster, CancellationToken cancellation)
    {
        if (ReferenceEquals(cluster, _told))
            return;
        var (before, servers) = (AddressesIn(_told), AddressesIn(_told = cluster));
        if (servers.SequenceEqual(before))
            return;
        await SendAsync(new ServerMessage { Servers = new KnownServers { Addresses = { servers } } }, cancellation);
    }

    private static IReadOnlyList<string> AddressesIn(Cluster? cluster) =>
        [.. cluster?.Servers.Select(s => s.ApiAddress) ?? []];

    public async Task WriteAsync(IServerStreamWriter<ServerMessage> stream, CancellationToken cancellation)
    {
        await foreach (var message in _outbox.Reader.ReadAllAsync(cancellation))
            await (message.Assignments is null or { Whole: false, Put.Count: > 0 }
                ? stream.WriteAsync(message, cancellation)
                : await ViewGate.RunAsync(() => stream.WriteAsync(message, cancellation), cancellation));
    }

    /// <summary>Ends the session. Calls that still wait for an answer of the agent end without one.</summary>
    public void Dispose()
    {
        _over.TrySetResult();
        foreach (var answer in _asked.Values)
            answer.TrySetResult(false);
        _superseded.Dispose();
    }
}
