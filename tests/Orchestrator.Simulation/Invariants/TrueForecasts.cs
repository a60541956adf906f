using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>After a loss or a drain, each service has the fate that the forecast has named. The containers decide that,
/// and not the cluster's state.</summary>
internal sealed class TrueForecasts(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Check()
    {
        if (Cluster.Loss?.Fulfilled is not { } forecast || WasLucky(forecast) || HasGivenRoomToOther(forecast))
            return;
        foreach (var fate in forecast.Services)
            if (FindError(forecast, fate, FindRunning(fate.Service)) is { } error)
                throw Violation($"the forecast has said {fate}, but {error}");
    }

    private bool WasLucky(Forecast forecast) => forecast.Services.All(fate => CountSurplus(fate) >= 0)
        && forecast.Services.Any(fate =>
            CountSurplus(fate) > 0 && fate.Reason.EndsWith(Forecaster.OrderCondition, StringComparison.Ordinal));

    // If not all fit, the order of the moves decides who gets the last room. The manual names that limit.
    private bool HasGivenRoomToOther(Forecast forecast) => !Cluster.Loss!.HasOneOrder
        && forecast.Services.Any(fate => fate.Fate == Fate.Waits && CountSurplus(fate) > 0
            && fate.Reason.StartsWith("no node fits", StringComparison.Ordinal))
        && forecast.Services.Any(fate => CountSurplus(fate) < 0);

    private int CountSurplus(ServiceFate fate) => FindRunning(fate.Service).Count - fate.Remaining;

    private Dictionary<int, (string Id, string Node)> FindRunning(string serviceId) => (
        from machine in Cluster.Machines
        where machine.IsOn
        from container in machine.Containers.Values
        where container.Assignment.ServiceId == serviceId && container.State == ContainerState.Running
        select (container.Assignment.Slot, Place: (container.Assignment.ReplicaId, machine.Name)))
        .DistinctBy(each => each.Slot).ToDictionary(each => each.Slot, each => each.Place);

    private string? FindError(Forecast forecast, ServiceFate fate, Dictionary<int, (string Id, string Node)> running)
    {
        var before = Cluster.Loss!.Before;
        var arrived = running.Values.Where(each => before.Replicas.GetValueOrDefault(each.Id)?.IsPlaced() != true)
            .Select(each => each.Node).Distinct().Order(StringComparer.Ordinal).ToList();
        var isLeft = running.Values.Any(each => forecast.Machines.Contains(each.Node));
        var hasFailedOver = !OwnersIn(before, fate.Service).SequenceEqual(OwnersIn(Cluster.Log.Newest, fate.Service));
        if (running.Count != fate.Remaining)
            return $"{running.Count} replicas run";
        return fate.Fate switch
        {
            Fate.Waits => isLeft || running.Count < fate.Replicas ? null : "nothing waits",
            _ when isLeft => "a replica is still on the node",
            _ when hasFailedOver != (fate.Fate == Fate.FailsOver) => "its volumes are not where it has said",
            Fate.Stays => arrived.Count == 0 || running.Count > fate.Replicas ? null : "replicas have moved",
            _ when Cluster.Loss.HasOneOrder && !arrived.SequenceEqual(fate.Nodes) =>
                $"replicas have gone to [{string.Join(' ', arrived)}]",
            _ => arrived.Count > 0 ? null : "no replica has moved",
        };
    }

    private static IEnumerable<string> OwnersIn(ClusterState state, string serviceId) =>
        StandbyGroups.Of(state).Where(group => group.IsUsedBy(serviceId)).Select(group => group.OwnerId);
}
