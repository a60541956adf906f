using Orchestrator.Model.Specs;

namespace Orchestrator.Model.State;

/// <summary>Decides whether the reconciler, which starts and stops replicas, has nothing to do for a slot, such as
/// web.1. The slot must have exactly one live replica, with the current spec, on an allowed node. There must also be no
/// old record to remove.</summary>
internal static class Settlement
{
    /// <summary>The number of ended replicas that each slot keeps, so that users can examine them.</summary>
    public const int HistoryMax = 2;

    public static bool IsSettled(SlotReplicas slot, int number, Service? service, Func<string, Node?> node, Cluster? cluster)
    {
        if (service is null || service.Removing || service.Stopped || IsBeyond(service, number)
            || slot.All.Length > HistoryMax + 1)
            return false;
        if (service.IsAsleep())
            return slot.All is [var last] && !last.IsLive();
        var live = 0;
        foreach (var replica in slot.All)
        {
            if (!replica.IsLive())
                continue;
            live++;
            if (!IsAsAsked(replica, service, node(replica.NodeId), cluster) || !IsAtHome(service, number, node(replica.NodeId), cluster))
                return false;
        }
        return live == 1;
    }

    private static bool IsBeyond(Service service, int number) => service.Spec.IsScheduled() || (service.Spec.Mode != ServiceMode.Global && number > service.Spec.Replicas);

    private static bool IsAtHome(Service service, int number, Node? node, Cluster? cluster) =>
        service.Spec.Mode != ServiceMode.Global || (node is not null && AskedSlots.SlotOf(node) == number && AskedSlots.MayRun(service, node, cluster));

    // Returns whether the replica can stay as it is. A reason (WhyWaiting) means that it waits, moves or stops, so the
    // reconciler still has work with it.
    private static bool IsAsAsked(Replica replica, Service service, Node? node, Cluster? cluster) =>
        replica.Desired == DesiredState.DesiredRunning && replica.SpecRevision == service.SpecRevision
        && replica.IsPlaced() && !replica.Rebalancing && replica.WhyWaiting() == ReplicaReason.None
        && replica.Spec.HasLimitsOf(service.Spec)
        && !NodeRules.IsLost(replica, node) && !NodeRules.MustMove(replica, node, service, cluster);
}
