using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Keeps replicas from nodes that would isolate them less than was asked.</summary>
internal static class IsolationPlaces
{
    private static readonly Filter s_belowDemand = new Filter(
        "refuses this version, which has less isolation than the cluster's owner demands", _ => false);

    /// <summary>Each obstacle gets a filter, so that it becomes part of the reason why a replica waits.</summary>
    public static IReadOnlyList<Filter> FiltersOf(ClusterState state, string serviceId, ServiceSpec spec)
    {
        if (!state.Accounts.Policies.IsEmpty && !state.Accounts.DemandsOn(ServiceIds.StackOf(serviceId)).AreMetBy(spec))
            return [s_belowDemand];
        if (spec.IsolationLevel() == Isolation.None && !spec.HasEgressList())
            return [];
        return
        [
            .. from node in state.Nodes.Values
               group node.Id by NodeOffers.FindLack(node, spec) into alike
               where alike.Key is not null
               let ids = alike.ToHashSet()
               select new Filter(alike.Key!, candidate => !ids.Contains(candidate.Node.Id)),
        ];
    }
}
