using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Reporting;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Control.Dispatching;

/// <summary>The connections to all agents while this server is the leader.</summary>
internal sealed class Sessions(
    ReplicatedStore store, LeaderProposals proposals, LeaderClock clock, HeartbeatRule rule, Heartbeats heartbeats,
    Departures departures, ReplicaUses uses, ILogger logger)
{
    private static readonly TimeSpan s_registerTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_releasePeriod = TimeSpan.FromMilliseconds(200);

    // The shortest pause between two checks whether replicas may stop. With thousands of nodes, a check after each
    // confirmation of an agent would occupy the leader.
    private static readonly TimeSpan s_releasePause = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, AgentSession> _sessions = [];
    private readonly AgentMessages _messages = new(store, proposals, clock, heartbeats, uses, logger);
    private volatile TaskCompletionSource _confirmed = NewSignal();
    private TaskCompletionSource? _departed;
    private ClusterView _view = ClusterView.Of(store.State, null, departures);

    public ClusterState State => store.State;

    public int Count
    {
        get
        {
            lock (_lock)
                return _sessions.Count;
        }
    }

    public AgentSession? Find(string nodeId)
    {
        lock (_lock)
            return _sessions.GetValueOrDefault(nodeId);
    }

    /// <summary>
    /// True if the node answers, so that its agent should be connected. If it has no session, the agent may only be
    /// restarting, so callers may wait for it.
    /// </summary>
    public bool Expects(string nodeId) => store.State.Nodes.GetValueOrDefault(nodeId).Answers();

    /// <summary>True if the agent may still look for this server, which has only just become the leader.</summary>
    public bool IsSearching(string nodeId) => !heartbeats.SilenceOf(nodeId).WasHeard;

    public string HostnameOf(string nodeId) => store.State.Nodes.GetValueOrDefault(nodeId)?.Hostname ?? nodeId;

    /// <summary>
    /// Completes when agents may get their assignments. After a restore from a backup, they must wait until the nodes
    /// have reported their replicas.
    /// </summary>
    public Task Returned { get; init; } = Task.CompletedTask;

    /// <summary>The reports of all connected nodes about their machines.</summary>
    public MachineReports Machines => _messages.Machines;

    public Witnesses Witnesses => _messages.Witnesses;

    /// <summary>The images of all connected nodes.</summary>
    public SharedImages Images => _messages.Images;

    /// <summary>Refuses the agent of a copied machine, which has the same certificate as its original.</summary>
    public IdentityClaims Claims { get; } = new(logger);

    public IReadOnlyList<NodeTrouble> Troubles
    {
        get
        {
            List<NodeTrouble> told;
            lock (_lock)
                told = [.. _sessions.Values.SelectMany(s => s.Troubles, (s, t) =>
                    new NodeTrouble { NodeId = s.NodeId, Message = t })];
            return [.. told, .. new PeerReach(store.State, Machines.All).FindTroubles()];
        }
    }

    /// <summary>Returns what the connected nodes have reported about their snapshots.</summary>
    public StandbyFacts Standbys()
    {
        lock (_lock)
            return new(
                _sessions.Values.Where(s => s.Standbys is not null).ToDictionary(s => s.NodeId, s => s.Standbys!),
                clock.ClusterMs, heartbeats.SilenceOf);
    }

    public SleepSignals Sleep => _messages.Sleep;

    /// <summary>Returns what is known about the use of services that can sleep.</summary>
    public SleepFacts ReadSleepFacts()
    {
        lock (_lock)
            return new SleepFacts(
                _sessions.Values.Where(s => s.Sleep is not null).ToDictionary(s => s.NodeId, s => s.Sleep!),
                Sleep.Held);
    }

    /// <summary>Returns the containers that users started by hand on the connected nodes.</summary>
    public IReadOnlyList<(string NodeId, Guest Guest)> Guests()
    {
        lock (_lock)
            return [.. _sessions.Values.SelectMany(s => s.Guests.Select(g => (s.NodeId, g)))];
    }

    /// <summary>
    /// Serves an agent until its stream ends, the same node connects again, or this server stops leading.
    /// </summary>
    /// <param name="accepted">Called when the agent is known to be the node, and not a copy of it.</param>
    public async Task ServeAsync(
        string nodeId, IAsyncStreamReader<AgentMessage> requests, IServerStreamWriter<ServerMessage> responses,
        Action accepted, CancellationToken cancellation)
    {
        var said = await ReadRegisterAsync(nodeId, requests, cancellation);
        var tooOld = ReleaseWindow.RefuseCaller(said.Description?.Version);
        if ((tooOld ?? RegisterCheck.Refusal(store.State, said)) is { } refusal)
            throw new RpcException(new Status(StatusCode.FailedPrecondition, refusal));
        if (NodeConditions.IsShutOut(store.State.Nodes.GetValueOrDefault(nodeId), said.DiskIsBroken))
            throw new RpcException(new Status(StatusCode.Unavailable, "this node counts as lost until its disk works"));
        await Claims.CheckAsync(Find(nodeId), said, heartbeats.SilenceOf(nodeId), store.State.Nodes.GetValueOrDefault(nodeId), cancellation);
        var remarks = new Remarks();
        var register = RegisterCheck.Check(store.State, said, remarks);
        using var session = new AgentSession(nodeId, Registration.Running(register)) { Process = said.Process };
        Enter(session);
        accepted();
        try
        {
            var holdings = Returns.IsDue(store.State, nodeId)
                ? await Returns.AskAsync(requests, responses, cancellation) : null;
            var parts = holdings is not null
                ? Returns.InParts(register, HoldingsCheck.Check(holdings, remarks), store.State)
                : Registration.InParts(Registration.Operations(register, store.State));
            var node = await RegisterAsync(register, parts, cancellation);
            await session.SendAsync(new ServerMessage { Registered = Registered(node) }, cancellation);
            session.IsRegistered = true;
            _messages.SendRemarks(session, remarks);
            await RunAsync(session, requests, responses, cancellation);
        }
        finally
        {
            EndSession(session);
        }
    }

    /// <summary>
    /// Asks a majority of the servers whether this server still leads. If so, the earlier heartbeats can be confirmed
    /// to the agents. This must not run while replicas of silent nodes are being marked as lost. An agent that comes
    /// back must first learn which of its replicas are replaced. Otherwise they would run twice.
    /// </summary>
    public async Task ConfirmAsync(CancellationToken cancellation)
    {
        List<(AgentSession Session, long SentMs)> beats;
        lock (_lock)
            beats = [.. _sessions.Values.Select(s => (s, s.Beat.UnconfirmedMs)).Where(b => b.UnconfirmedMs > 0)];
        if (beats.Count == 0)
            return;
        try
        {
            await store.ReadBarrierAsync(cancellation);
        }
        catch (NotLeaderException)
        {
            // This server may have lost the leadership. Then it must not confirm heartbeats, because a new leader may
            // have replaced the agents' replicas. All sessions end soon.
            return;
        }
        cancellation.ThrowIfCancellationRequested();
        foreach (var (session, sentMs) in beats)
            session.Beat.Confirm(sentMs, store.State.Revision);
    }

    /// <summary>Ends the session of a node that has fallen silent, because its reports are outdated. Its connection
    /// may stay open for much longer.</summary>
    public void End(string nodeId)
    {
        lock (_lock)
            if (_sessions.Remove(nodeId, out var session))
            {
                session.Supersede();
                Forget(nodeId);
            }
    }

    /// <summary>
    /// Sends each new state to the connected agents, and writes their reports to the replicated state.
    /// </summary>
    public Task RunAsync(CancellationToken cancellation) =>
        Together.RunAsync(cancellation, _messages.Reports.RunAsync, SendNewStatesAsync, ReleaseAsync);

    private async Task SendNewStatesAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var state = await store.WaitForRevisionAfterAsync(_view.State.Revision, cancellation);
            lock (_lock)
                SendIfNewer(state);
        }
    }

    // Allows replicas that are no longer backends to stop as soon as no node sends them requests any more. If a node
    // does not confirm that, they may stop after `Departures.LongestWait`.
    private async Task ReleaseAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await WaitForDepartures().WaitAsync(cancellation);
            await Task.WhenAny(_confirmed.Task, Task.Delay(s_releasePeriod, cancellation));
            _confirmed = NewSignal();
            Release();
            await Task.Delay(s_releasePause, cancellation);
        }
    }

    /// <summary>Returns the newest revision whose endpoints and routes all ready nodes have applied.</summary>
    public ulong ConfirmedEverywhere()
    {
        lock (_lock)
            return Confirmations.Everywhere(_view.State, ConfirmedBy);
    }

    private ulong ConfirmedBy(string nodeId) => _sessions.GetValueOrDefault(nodeId)?.ConfirmedRevision ?? 0;

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task WaitForDepartures()
    {
        lock (_lock)
            return departures.IsEmpty ? (_departed = NewSignal()).Task : Task.CompletedTask;
    }

    private void Release()
    {
        lock (_lock)
        {
            if (departures.Release(_view.State, ConfirmedBy))
                SendView(_view.State);
            if (departures.Unconfirmed.Count > 0)
                logger.LogWarning(
                    "replicas {Replicas} stop now and may lose requests, because this node did not confirm in time "
                    + "that it sends them no more: {Nodes}",
                    ChangeText.FirstOf(departures.Unconfirmed, id => id),
                    _view.State.Nodes.Values.Where(n => n.Answers()).MinBy(n => ConfirmedBy(n.Id))?.Hostname);
        }
    }

    private void SendIfNewer(ClusterState state)
    {
        if (state.Revision > _view.State.Revision)
            SendView(state);
    }

    private void SendView(ClusterState state)
    {
        var before = _view.State;
        _view = ClusterView.Of(state, _view, departures);
        if (!departures.IsEmpty)
            _departed?.TrySetResult();
        // Nodes with work of their own must not wait until all others have been served.
        bool HasWork(AgentSession each) =>
            !ReferenceEquals(before.ReplicasOn(each.NodeId), state.ReplicasOn(each.NodeId));
        foreach (var session in _sessions.Values.OrderByDescending(HasWork))
            session.Show(_view);
    }

    private static async Task<Register> ReadRegisterAsync(string nodeId, IAsyncStreamReader<AgentMessage> requests, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(s_registerTimeout, cancellation);
        if (!await limit.RunAsync("the registration of the node", requests.MoveNext)
            || requests.Current.Register is not { } register)
            throw new RpcException(
                new Status(StatusCode.InvalidArgument, "the first message of a session must be register"));
        if (register.NodeId != nodeId)
            throw new RpcException(new Status(StatusCode.PermissionDenied, $"the certificate is node {nodeId}'s, not node {register.NodeId}'s"));
        return register;
    }

    private async Task<Node> RegisterAsync(
        Register register, IEnumerable<IReadOnlyList<Operation>> parts, CancellationToken cancellation)
    {
        heartbeats.Hear(register.NodeId);
        heartbeats.EndRestart(register.NodeId);
        var result = new ChangeResult();
        foreach (var part in parts)
            result = await proposals.ProposeAsync(part, cancellation, Actors.Agents([register.NodeId]));
        if (result.Refusal is { } refusal)
            throw new RpcException(new Status(StatusCode.FailedPrecondition, refusal.Message));
        logger.LogInformation("node {Hostname} ({NodeId}) registered", register.Hostname, register.NodeId);
        return store.State.Nodes[register.NodeId];
    }

    private async Task RunAsync(
        AgentSession session, IAsyncStreamReader<AgentMessage> requests, IServerStreamWriter<ServerMessage> responses, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, session.Superseded);
        try
        {
            await Together.RunAsync(
                ended.Token,
                stop => _messages.ReadAsync(session, requests, () => _confirmed.TrySetResult(), stop),
                stop => session.WriteAsync(responses, stop),
                stop => AssignAsync(session, stop));
        }
        catch (OperationCanceledException) when (session.Superseded.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Aborted,
                $"node {session.NodeId} was silent, or a newer session took over"));
        }
    }

    private async Task AssignAsync(AgentSession session, CancellationToken cancellation)
    {
        await Returned.WaitAsync(cancellation);
        await session.AssignAsync(FirstView(), cancellation);
    }

    // Returns the view with which a new session begins. All sessions must use the same views, because they send only
    // the differences between two of them. A state between two views may have a change that the next view no longer
    // has. An agent that got such a state would keep this change for ever.
    private ClusterView FirstView()
    {
        lock (_lock)
        {
            SendIfNewer(store.State);
            return _view;
        }
    }

    private Registered Registered(Node node)
    {
        var registered = new Registered
        {
            HeartbeatPeriodMs = (long)rule.Period.TotalMilliseconds, NodeNumber = node.Number,
            ClusterMs = clock.ClusterMs,
        };
        registered.ServerAddresses.AddRange(store.State.Cluster?.Servers.Select(s => s.ApiAddress) ?? []);
        return registered;
    }

    private void Enter(AgentSession session)
    {
        lock (_lock)
        {
            if (_sessions.Remove(session.NodeId, out var older))
                older.Supersede();
            Forget(session.NodeId);
            _sessions[session.NodeId] = session;
        }
    }

    private void EndSession(AgentSession session)
    {
        lock (_lock)
            if (_sessions.GetValueOrDefault(session.NodeId) == session)
            {
                _sessions.Remove(session.NodeId);
                Forget(session.NodeId);
            }
    }

    private void Forget(string nodeId)
    {
        Machines.Forget(nodeId);
        Images.Forget(nodeId);
    }
}
