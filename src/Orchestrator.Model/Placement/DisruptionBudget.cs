using System.Globalization;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Implements x-orc-min-available: the number of replicas that must keep serving when the cluster stops others
/// before their replacements run. It is counted in slots, the numbered places of replicas.</summary>
internal static class DisruptionBudget
{
    /// <summary>Returns how many more slots may lose their serving replica before the minimum is reached.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="service">The service that has the slots.</param>
    /// <param name="leaving">Ids of replicas that are not counted any more, because they are being stopped.</param>
    public static int Spare(ClusterState state, Service service, IReadOnlySet<string> leaving) => service.Spec.MinAvailable == 0
        ? int.MaxValue
        : state.ReplicasOf(service.Id).Slots.Values.Count(slot => slot.All.Any(r => Serves(state, r, leaving))) - Least(state, service);

    /// <summary>Returns whether the replica may be stopped before its replacement runs.</summary>
    public static bool Allows(ClusterState state, Service service, Replica replica, IReadOnlySet<string> leaving) =>
        service.Spec.MinAvailable == 0 || !MayServe(state, replica, leaving)
        || state.ReplicasOf(service.Id).Slot(replica.Slot).All.Any(r => r.Id != replica.Id && Serves(state, r, leaving))
        || Spare(state, service, leaving) >= (Serves(state, replica, leaving) ? 1 : 0);

    /// <summary>Returns the rule as text for users, such as "x-orc-min-available keeps 2 of 3 running".</summary>
    public static string Explain(ClusterState state, Service service) =>
        string.Create(CultureInfo.InvariantCulture, $"x-orc-min-available keeps {Least(state, service)} of {AskedSlots.Of(state, service).Count} running");

    private static int Least(ClusterState state, Service service)
    {
        var asked = AskedSlots.Of(state, service).Count;
        return service.Spec.MinAvailablePercent ? (int)(((long)asked * service.Spec.MinAvailable + 99) / 100) : Math.Min(asked, service.Spec.MinAvailable);
    }

    // A replica on a silent node cannot be relied on, but it may be all that clients have.
    private static bool Serves(ClusterState state, Replica replica, IReadOnlySet<string> leaving) =>
        MayServe(state, replica, leaving) && !state.Nodes[replica.NodeId].IsSilent();

    private static bool MayServe(ClusterState state, Replica replica, IReadOnlySet<string> leaving) =>
        replica.IsServing() && replica.Desired == DesiredState.DesiredRunning && !leaving.Contains(replica.Id)
        // Do not count a replica whose node is down, or whose version has no traffic. Clients do not reach it, even if
        // it still runs.
        && state.Nodes.GetValueOrDefault(replica.NodeId) is { Status: not NodeStatus.NodeDown }
        && state.Services.GetValueOrDefault(replica.ServiceId)?.HasNoTraffic(replica.SpecRevision) != true;
}
