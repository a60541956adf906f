using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Nodes;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Images;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Links;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Servers;

/// <summary>Does the work of a leader for one term. The decisions are those of the product, but their loops are
/// simulated.</summary>
internal sealed class LeaderWork
{
    private const long ReleasePeriodMs = 200;

    private readonly SimulatedCluster _cluster;
    private readonly SimulatedServer _server;
    private readonly Heartbeats _heartbeats;
    private readonly SimulatedReconcilingLoop _reconciling;
    private readonly SimulatedRegistryLoop _registry;
    private readonly GivingUp _givingUp;
    private readonly Dictionary<string, LeaderSession> _sessions = new(StringComparer.Ordinal);
    private readonly List<Operation> _reports = [];
    private readonly Departures _departures;
    private readonly SimulatedReturnWait _returns;
    private readonly SimulatedWitnesses _witnesses;
    private ClusterView _view;
    private bool _committingReports;
    private bool _deciding;
    private bool _confirming;
    private bool _showing;

    public LeaderWork(SimulatedCluster cluster, SimulatedServer server, ulong term)
    {
        (_cluster, _server, Term) = (cluster, server, term);
        _heartbeats = cluster.Rules.Heartbeats(server.State, cluster.Time);
        _reconciling = new(cluster, server, this);
        _registry = new(cluster, server, this);
        _departures = new(cluster.Time);
        _givingUp = new(cluster.Time);
        _returns = new SimulatedReturnWait(cluster, server);
        _witnesses = new SimulatedWitnesses(cluster, server, this);
        _view = cluster.Rules.View(server.State, null, _departures);
    }

    public ulong Term { get; }

    public bool IsOver { get; private set; }

    /// <summary>Whether the server has noticed that it may no longer be the leader.</summary>
    public bool IsDoubted { get; set; }

    public void Start()
    {
        if (VolumeHold.All(_server.State) is [_, ..] releases)
            Propose(releases, _ => { });
        AfterReturns(_reconciling.Look);
        AfterReturns(new SimulatedFollower(_cluster, _server, this).Look);
        _registry.Look();
        if (_cluster.HasStandbys)
            AfterReturns(new SimulatedStandbyLoop(_cluster, _server, this).Look);
        if (_cluster.Sleeps)
            AfterReturns(new SimulatedSleepLoop(_cluster, _server, this).Look);
        if (_cluster.HasSizes)
            AfterReturns(new SimulatedSizeLoop(_server, this).Look);
        LookForLife();
        ReleaseLater();
    }

    /// <param name="told">Whether the agents' streams are closed in an orderly way.</param>
    public void End(bool told)
    {
        IsOver = true;
        if (told)
            foreach (var session in _sessions.Values.ToList())
                session.Stream.CloseByServer();
        _sessions.Clear();
    }

    /// <summary>Notes that this server has applied a newer state.</summary>
    public void SeeState()
    {
        _reconciling.SeeState();
        if (_showing)
            return;
        _showing = true;
        After(0, () =>
        {
            _showing = false;
            Show(_server.State);
        });
    }

    public void After(long delayMs, Action action) => _server.After(delayMs, () =>
    {
        if (!IsOver)
            action();
    });

    /// <summary>Proposes the operations, and repeats that until the result is known or the leadership has
    /// ended.</summary>
    public void Propose(IReadOnlyList<Operation> operations, Action<ChangeResult> answer)
    {
        var change = new Change { Term = _cluster.Rules.TermOf(Term), Operations = { operations } };
        _server.Stamp(change);
        _server.Propose(Term, change, result =>
        {
            if (IsOver)
                return;
            if (result is null)
                Propose(operations, answer);
            else
                answer(result);
        });
    }

    /// <summary>Begins a session after an agent's first message.</summary>
    public void Register(Register register, SimulatedStream stream, Action<ServerMessage> send)
    {
        if (NodeConditions.IsShutOut(_server.State.Nodes.GetValueOrDefault(register.NodeId), register.DiskIsBroken))
        {
            stream.CloseByServer();
            return;
        }
        var session = new LeaderSession(_cluster, this, register, stream, send);
        if (_sessions.Remove(register.NodeId, out var older))
            older.Stream.CloseByServer();
        _sessions[register.NodeId] = session;
        stream.ServerTold = () => _server.Do(() => Leave(session));
        _heartbeats.Hear(register.NodeId);
        var follower = _cluster.Servers.FirstOrDefault(other => other != _server && stream.Passes(other.Name));
        _heartbeats.NoteServer(register.NodeId, follower?.Name ?? "");
        if (!Returns.IsDue(_server.State, register.NodeId))
        {
            Propose(_cluster.Rules.Registration(register, _server.State), result => Registered(session, result));
            return;
        }
        session.AwaitsHoldings = holdings =>
            Propose(Returns.InParts(register, holdings, _server.State).Single(), result => Registered(session, result));
        session.Send(new ServerMessage { TellHoldings = new HoldingsRequest() });
    }

    public void Receive(LeaderSession session, AgentMessage message)
    {
        if (_sessions.GetValueOrDefault(session.NodeId) != session)
            return;
        _heartbeats.Hear(session.NodeId);
        if (message.Heartbeat is not null)
            session.Send(new()
            {
                HeartbeatAck = new()
                {
                    ConfirmedSentMs = session.Beat.Hear(message.Heartbeat.SentMs), ClusterMs = _server.ClusterMs,
                },
            });
        session.Standbys = message.Standbys ?? session.Standbys;
        session.Sleep = message.Sleep ?? session.Sleep;
        session.Machine = message.Machine ?? session.Machine;
        session.HasReported |= message.Machine is not null;
        if (message.Holdings is { } holdings)
            session.AwaitsHoldings?.Invoke(holdings);
        if (message.Observed is { EndpointsRevision: > 0 } confirmed)
        {
            session.Confirmations.Confirm(confirmed.EndpointsRevision);
            Release();
        }
        foreach (var report in message.Observed?.Replicas.Where(r => _cluster.Rules.IsOn(_server.State, r.ReplicaId, session.NodeId)) ?? [])
            _reports.Add(ObservedReports.OperationOf(session.NodeId, report));
        foreach (var pulled in message.Observed?.Pulled.Where(p => Registration.IsPreparedBy(_server.State, p.ReplicaId, session.NodeId)) ?? [])
            _reports.Add(ObservedReports.OperationOf(session.NodeId, pulled));
        foreach (var kept in message.Observed?.Kept ?? [])
            if (KeptManifests.IsNews(_server.State.Registry, session.NodeId, kept, _server.WallMs))
                _reports.Add(ObservedReports.OperationOf(session.NodeId, kept));
        CommitReports();
    }

    public StandbyFacts Standbys() =>
        new(_sessions.ToDictionary(s => s.Key, s => s.Value.Standbys), _server.ClusterMs, _heartbeats.SilenceOf);

    public LeaderSession? Session(string nodeId) => _sessions.GetValueOrDefault(nodeId);

    private void Registered(LeaderSession session, ChangeResult result)
    {
        if (_sessions.GetValueOrDefault(session.NodeId) != session)
            return;
        if (result.Refusal is not null)
        {
            session.Stream.CloseByServer();
            Leave(session);
            return;
        }
        var periodMs = (long)HeartbeatRule.Default.Period.TotalMilliseconds;
        session.Send(new() { Registered = new() { HeartbeatPeriodMs = periodMs, ClusterMs = _server.ClusterMs } });
        AfterReturns(() => Begin(session));
    }

    private void Begin(LeaderSession session)
    {
        if (_server.State.Revision > _view.State.Revision)
            Show(_server.State);
        session.Begin(_view);
    }

    private void AfterReturns(Action action)
    {
        if (_returns.IsOver())
            action();
        else
            After(ReleasePeriodMs, () => AfterReturns(action));
    }

    private void Show(ClusterState state)
    {
        _view = _cluster.Rules.View(state, _view, _departures);
        foreach (var session in _sessions.Values)
            session.Show(_view);
    }

    private void Release()
    {
        if (_departures.Release(_view.State, node => _sessions.GetValueOrDefault(node)?.Confirmations.Revision ?? 0))
            Show(_view.State);
    }

    private void ReleaseLater() => After(ReleasePeriodMs, () =>
    {
        Release();
        ReleaseLater();
    });

    private void Leave(LeaderSession session)
    {
        if (_sessions.GetValueOrDefault(session.NodeId) == session)
            _sessions.Remove(session.NodeId);
    }

    private void CommitReports()
    {
        if (_committingReports || _reports.Count == 0)
            return;
        _committingReports = true;
        Operation[] batch = [.. _reports];
        _reports.Clear();
        Propose(batch, _ =>
        {
            _committingReports = false;
            CommitReports();
        });
    }

    private void LookForLife()
    {
        var signs = _witnesses.Add(_heartbeats.Look(_witnesses.LateServers()));
        if (!_deciding)
            Decide(signs);
        var heartbeatMs = (long)HeartbeatRule.Default.Period.TotalMilliseconds;
        After(LookPace.PeriodMs(heartbeatMs, _cluster.Limits, signs), LookForLife);
    }

    private void Decide(IReadOnlyList<NodeSigns> signs)
    {
        var state = _server.State;
        var changes = _cluster.Rules.Statuses(state, _cluster.Limits, _server.WallMs, signs, _heartbeats.SilenceOf);
        foreach (var change in changes)
        {
            _cluster.Trace.Write(_server.Name, $"says {change}");
            if (change is not { Status: NodeStatus.NodeReady, SilentMs: 0 }
                && _sessions.Remove(change.NodeId, out var session))
                session.Stream.CloseByServer();
        }
        var givenUp = _returns.IsOver() ? _cluster.Rules.GiveUp(_givingUp, state, _heartbeats.SilenceOf) : [];
        IReadOnlyList<Operation> operations =
            [.. changes.Select(c => new Operation { SetNodeStatus = c }), .. givenUp, .. FollowConditions(state)];
        _deciding = operations.Count > 0;
        if (_deciding)
            Propose(operations, _ => Decided());
        else
            Decided();
    }

    private IReadOnlyList<Operation> FollowConditions(ClusterState state)
    {
        if (_cluster.Nodes is null)
            return [];
        var reports = _sessions.Where(s => s.Value.HasReported).ToDictionary(s => s.Key, s => s.Value.Machine);
        var conditions = new NodeConditions(state, reports, _server.WallMs);
        foreach (var nodeId in conditions.FindShutOut())
            if (_sessions.Remove(nodeId, out var session))
                session.Stream.CloseByServer();
        return _cluster.Rules.Conditions(conditions);
    }

    private void Decided()
    {
        _deciding = false;
        if (!_confirming)
            Confirm();
    }

    /// <summary>Confirms the agents' heartbeats after a majority of the servers has confirmed this leader.</summary>
    private void Confirm()
    {
        var beats = _sessions.Values.Select(s => (Session: s, s.Beat.UnconfirmedMs)).Where(b => b.UnconfirmedMs > 0).ToList();
        _confirming = beats.Count > 0;
        if (_confirming)
            After(_cluster.Dice.Between(1, 6), () => Confirm(beats));
    }

    private void Confirm(List<(LeaderSession Session, long SentMs)> beats)
    {
        if (!_cluster.Log.IsLeader(_server, Term))
        {
            After(50, () => Confirm(beats));
            return;
        }
        foreach (var (session, sentMs) in beats)
            session.Beat.Confirm(sentMs, _server.State.Revision);
        _confirming = false;
    }
}
