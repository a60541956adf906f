using Orchestrator.Model.State;

namespace Orchestrator.Model.Planning;

/// <summary>Stands for the agents in a forecast. They obey at once, and each program works if its image can be had.
/// </summary>
internal sealed class ImaginedAgents(ForecastFacts facts, Departure departure)
{
    // Only these nodes are visited, so that a round costs as much as there is to do.
    private readonly SortedSet<string> _busy = new SortedSet<string>(StringComparer.Ordinal);

    public void Wake(IEnumerable<string> nodeIds) => _busy.UnionWith(nodeIds);

    /// <summary>Notes the nodes for which a change has work.</summary>
    public void Hear(ClusterState state, IEnumerable<Operation> operations) =>
        Wake(operations.Select(operation => NodeOf(state, operation)).OfType<string>());

    /// <summary>Returns the reports of all nodes that have work.</summary>
    public List<Operation> Work(ClusterState state, long nowMs)
    {
        var nodes = _busy.Select(state.Nodes.GetValueOrDefault).Where(departure.Spares).OfType<Node>().ToList();
        _busy.Clear();
        var work = nodes.SelectMany(node => Report(state, node, nowMs).Concat(Pull(state, node))).ToList();
        var later = departure.IsInTurn ? ListStopsBySize(state, work).Skip(1).ToList() : [];
        Wake(later.Select(stop => stop.SetObserved.NodeId));
        return later.Count == 0 ? work : [.. work.Except(later)];
    }

    private static IEnumerable<Operation> ListStopsBySize(ClusterState state, List<Operation> work) =>
        from operation in work
        where operation.SetObserved?.Observed.State == ReplicaState.Shutdown
        let reserved = state.Replicas[operation.SetObserved.ReplicaId].Spec.Reservations
        orderby reserved?.MemoryBytes ?? 0, reserved?.NanoCpus ?? 0
        select operation;

    private static string? NodeOf(ClusterState state, Operation operation) => operation switch
    {
        { CreateReplica: { } created } => created.IsPlaced() ? created.NodeId : created.Preparation?.NodeId,
        { SetDesired: { } set } => state.Replicas.GetValueOrDefault(set.ReplicaId)?.NodeId,
        _ => operation.AssignReplica?.NodeId ?? operation.PrepareReplica?.Preparation.NodeId
            ?? operation.HoldVolume?.NodeId ?? operation.ChangeStandby?.OwnerId,
    };

    private IEnumerable<Operation> Report(ClusterState state, Node node, long nowMs) =>
        from replica in state.ReplicasOn(node.Id).All.Values
        where replica.IsLive()
        let observed = replica.Desired == DesiredState.DesiredShutdown ? Stop(replica, nowMs)
            : IsStarting(replica) && HasImage(state, replica, node) ? Start(replica, nowMs) : null
        where observed is not null
        select new Operation
        {
            SetObserved = new SetObserved { ReplicaId = replica.Id, NodeId = node.Id, Observed = observed },
        };

    private IEnumerable<Operation> Pull(ClusterState state, Node node) =>
        from replica in state.ReplicasOn(node.Id).Preparing.Values
        where !replica.Preparation.Done && HasImage(state, replica, node)
        select new Operation
        {
            SetPrepared = new SetPrepared
            {
                ReplicaId = replica.Id, NodeId = node.Id, Revision = replica.Preparation.Revision,
            },
        };

    private bool HasImage(ClusterState state, Replica replica, Node node) =>
        !new LostImages(state, facts, departure).IsLacking(replica.Spec.Container, node);

    private static bool IsStarting(Replica replica) =>
        replica.State() < ReplicaState.Running || replica.Observed.Health == Health.Starting;

    private static Observed Start(Replica replica, long nowMs) => new Observed(replica.Observed)
    {
        State = ReplicaState.Running, StartedMs = nowMs,
        Health = replica.Observed.Health == Health.None ? Health.None : Health.Healthy,
    };

    private static Observed Stop(Replica replica, long nowMs) =>
        new Observed(replica.Observed) { State = ReplicaState.Shutdown, FinishedMs = nowMs };
}
