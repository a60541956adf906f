namespace Orchestrator.Model.State;

/// <summary>The slots that the spec of a service asks for. A slot is the numbered place of a replica, such as web.1. A
/// replicated service has slots 1 to replicas. A global service has a slot for each node that may run it, numbered by
/// the node's number.</summary>
public sealed class AskedSlots
{
    private readonly SortedDictionary<int, Node>? _nodes;

    /// <param name="service">The service. It gets no slots while it is stopped, asleep or being removed. Nor does a job
    /// with a schedule, because each of its runs is a service with slots of its own, or a job that a rollback has
    /// skipped.</param>
    /// <param name="nodes">All nodes of the cluster.</param>
    /// <param name="cluster">The cluster's record. Constraints on node.role need its list of servers.</param>
    internal AskedSlots(Service service, IEnumerable<Node> nodes, Cluster? cluster)
    {
        var isEmpty = service.Removing || service.Stopped || service.IsAsleep() || service.Spec.IsScheduled()
            || service.Rollout?.Skipped == true;
        if (service.Spec.Mode == ServiceMode.Global && !isEmpty)
            _nodes = new(nodes.Where(n => MayRun(service, n, cluster)).ToDictionary(SlotOf));
        Count = isEmpty ? 0 : _nodes?.Count ?? service.Spec.Replicas;
    }

    public int Count { get; }

    public static AskedSlots Of(ClusterState state, Service service) => new(service, state.Nodes.Values, state.Cluster);

    public IEnumerable<int> All => _nodes?.Keys ?? Enumerable.Range(1, Count);

    public bool Contains(int slot) => _nodes?.ContainsKey(slot) ?? slot <= Count;

    /// <summary>Returns the only node that the slot's replica may be on, or null for any node.</summary>
    internal Node? NodeOf(int slot) => _nodes?.GetValueOrDefault(slot);

    /// <summary>Returns the slots that have no replica at all.</summary>
    /// <param name="replicas">The replicas of the service.</param>
    /// <param name="unsettled">The slots in which the reconciler has work. They must include all slots that the service
    /// does not ask for. Without those, the number of slots shows whether one is missing.</param>
    internal IEnumerable<int> MissingFrom(ServiceReplicas replicas, IEnumerable<int> unsettled) =>
        replicas.Slots.Count - unsettled.Count(slot => !Contains(slot)) == Count
            ? []
            : All.Where(slot => !replicas.Slots.ContainsKey(slot));

    /// <summary>Returns the slot in which a global service has its replica for this node.</summary>
    internal static int SlotOf(Node node) => NodeNumbers.SlotOf(node);

    /// <summary>Returns whether a global service runs a replica on the node. It runs none if the node is down or
    /// drained, or if the service's constraints, platform or image exclude it.</summary>
    internal static bool MayRun(Service service, Node node, Cluster? cluster) => IsHere(node) && Suits(service, node, cluster);

    /// <summary>Returns the number of nodes that are down or drained now, and will run a replica of this global service
    /// when they are back.</summary>
    internal static int AwayCount(ClusterState state, Service service) => service.Spec.Mode == ServiceMode.Global
        ? state.Nodes.Values.Count(n => !IsHere(n) && Suits(service, n, state.Cluster))
        : 0;

    private static bool IsHere(Node node) => node.Status != NodeStatus.NodeDown && node.Availability == Availability.Active;

    internal static bool Suits(Service service, Node node, Cluster? cluster) =>
        NodeRules.Suits(service.Spec, node, cluster);
}
