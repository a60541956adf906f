using Orchestrator.Model.Changes;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Planning;

/// <summary>Runs the leader's real decisions on a copy of the state, with a clock of its own. It decides nothing
/// itself, so a forecast cannot disagree with the healing.</summary>
internal sealed class ImaginedCluster
{
    private const int MaxRounds = 10_000;

    // The longest lease is a day, and the longest back-off a minute.
    private const long MinStepMs = 1000, MaxWaitMs = 172_800_000, AftermathMs = 120_000;

    private readonly ImaginedAgents _agents;
    private readonly List<ImaginedFailover> _failovers = [];
    private List<Operation> _switch = [];
    private ClusterState? _reconciled;
    private long _nowMs, _givenUpMs;
    private long? _wakeMs;
    private int _rounds;

    private ImaginedCluster(ClusterState state, ForecastFacts facts, long nowMs, Departure departure)
    {
        (State, Facts, _nowMs, Departure) = (state, facts, nowMs, departure);
        _agents = new ImaginedAgents(facts, departure);
        Standbys = new ImaginedStandbys(state, facts.Standbys, departure);
    }

    public ClusterState State { get; private set; }

    public ForecastFacts Facts { get; }

    public Departure Departure { get; }

    public ImaginedStandbys Standbys { get; }

    public IReadOnlyList<ImaginedFailover> Failovers => _failovers;

    /// <summary>Returns the cluster after all starts and stops that are under way. No time passes.</summary>
    public static ImaginedCluster Begin(ClusterState state, ForecastFacts facts)
    {
        var cluster = new ImaginedCluster(state.WithoutTimetable(), facts, facts.NowMs, Departure.None);
        cluster._agents.Wake(state.Nodes.Keys);
        cluster.Settle();
        return cluster;
    }

    /// <summary>Returns a copy in which nodes are about to leave.</summary>
    public ImaginedCluster With(Departure departure) => new ImaginedCluster(State, Facts, _nowMs, departure);

    /// <summary>Returns a copy in which an idle service has started, and the service that has its replicas.</summary>
    public (ImaginedCluster Cluster, Service Started) Start(Service idle)
    {
        var copy = With(Departure);
        copy.Do([idle.IsAsleep()
            ? new Operation { SetSleep = new SetSleep { ServiceId = idle.Id, Phase = SleepPhase.Waking } }
            : new Operation { StartRun = new StartRun { ServiceId = idle.Id } }]);
        copy.Settle();
        var run = copy.State.Services[idle.Id].Runs.Except(State.Services[idle.Id].Runs).FirstOrDefault();
        return (copy, copy.State.Services[run ?? idle.Id]);
    }

    /// <returns>The reasons why the data could not follow, for which the real drain would be refused.</returns>
    public List<string> Drain(IReadOnlyList<Node> nodes, long? deadlineMs, bool leavesVolumes)
    {
        var drains = nodes.Select(node => new UpdateNode
        {
            NodeId = node.Id, Availability = Availability.Drain, MovesVolumes = !leavesVolumes,
        }).ToList();
        if (deadlineMs is { } limit)
            drains.ForEach(drain => drain.DrainDeadlineMs = limit);
        var before = State;
        Do(drains.ConvertAll(drain => new Operation { UpdateNode = drain }));
        return
        [
            .. MoveChecks.Of(before, State, ChangeFacts.None, isReturn: false)
                .Where(finding => finding.Weight == FindingWeight.Refusal).Select(finding => finding.Describe()),
        ];
    }

    /// <summary>Lets time pass until the departure has no further effects. The steps grow while nothing leaves.
    /// </summary>
    public void Run()
    {
        var (left, sinceMs) = (CountLeft(), _nowMs);
        while (Departure.HasLeader && _rounds < MaxRounds)
        {
            Settle();
            if (CountLeft() != left)
                (left, sinceMs) = (CountLeft(), _nowMs);
            var quietMs = _nowMs - sinceMs;
            if (left > 0 ? quietMs > MaxWaitMs : _wakeMs is null || quietMs > AftermathMs)
                return;
            _nowMs += Math.Max(MinStepMs, quietMs / 4);
        }
    }

    public StandbyFacts ReadStandbys() => Standbys.Report(State, _nowMs - Facts.NowMs, SilenceOf);

    private void Settle()
    {
        while (Departure.HasLeader && _rounds < MaxRounds
            && (Lead() || Do(_agents.Work(State, _nowMs)) || MoveVolumes()))
            _rounds++;
    }

    // A real leader also decides much faster than agents start containers.
    private bool Lead() => Reconcile() || Do(JudgeNodes()) || Do(GiveUp()) || TendStandbys();

    private bool Reconcile()
    {
        if (ReferenceEquals(State, _reconciled) && !(_wakeMs <= _nowMs))
            return false;
        (var operations, _wakeMs) = Reconciler.Reconcile(_reconciled = State, _nowMs, seed: 0);
        return Do(operations);
    }

    private IEnumerable<string> Unnoticed =>
        Departure.LostIds.Where(id => State.Nodes[id].Status != NodeStatus.NodeDown);

    private List<Operation> JudgeNodes() => !Unnoticed.Any() ? [] :
    [
        .. new NodeJudge(State, Facts.Limits, _nowMs, SilenceOf)
            .Changes(Unnoticed.Select(id => new NodeSigns(id, SilenceOf(id))))
            .Select(change => new Operation { SetNodeStatus = change }),
    ];

    private List<Operation> GiveUp()
    {
        var lost = LostReplicas.Gone(State, SilenceOf);
        if (_givenUpMs != _nowMs)
            (lost, _givenUpMs) = (lost.Concat(LostReplicas.Next(State, SilenceOf)), _nowMs);
        return [.. lost.Select(each => new Operation { OrphanReplica = new OrphanReplica { ReplicaId = each.Id } })];
    }

    // A move takes two rounds of the imagined cluster, because its replicas must have ended before the volumes switch.
    private bool MoveVolumes()
    {
        if (_switch is [_, ..] releases)
        {
            _switch = [];
            return Do(releases);
        }
        var all = VolumeDepartures.Of(State);
        if (all.FirstOrDefault(each => Departure.Spares(each.From) && VolumeDepartures.MayBegin(State, each, all)
            && Departure.Spares(each.Targets[0])) is not { } next)
            return false;
        _switch = next.Imagine(next.Targets[0]);
        return Do([.. next.Volumes.Select(name => new Operation
        {
            HoldVolume = new HoldVolume { Name = name, NodeId = next.From.Id, Reason = "moves", Stop = true },
        })]);
    }

    private bool TendStandbys()
    {
        if (Standbys.FindGroups(State) is not [_, ..] groups)
            return false;
        var (facts, before) = (ReadStandbys(), State);
        foreach (var operation in new StandbyPlan(groups, facts).Next(State))
            if (Do([operation]) && operation.ChangeStandby.Promote is not null)
                _failovers.Add(ImaginedFailover.Of(operation.ChangeStandby, groups, facts));
        return !ReferenceEquals(before, State);
    }

    private int CountLeft() => Unnoticed.Count() + Departure.NodeIds.Sum(id => State.ReplicasOn(id).Live)
        + Standbys.FindGroups(State).Count(group => Departure.NodeIds.Contains(group.OwnerId));

    private Silence SilenceOf(string nodeId)
    {
        var sinceMs = Departure.LostIds.Contains(nodeId) ? Facts.NowMs
            : State.Nodes.GetValueOrDefault(nodeId) is { } node && !node.Answers() ? node.AwaySinceMs() : _nowMs;
        return new Silence(WasHeard: true, _nowMs - sinceMs);
    }

    private bool Do(IReadOnlyList<Operation> operations)
    {
        if (operations.Count == 0)
            return false;
        var change = new Change { NowMs = _nowMs, Operations = { operations } };
        var (next, result) = State.Apply(change, State.Revision + 1, State.Term);
        if (result.Refusal is not null)
            return false;
        State = next;
        _agents.Hear(next, operations);
        return true;
    }
}
