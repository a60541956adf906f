using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Metrics;


/// <summary>Metrics of volumes with a standby. Only the leader has values.</summary>
internal static class StandbyMetrics
{
    public static void AddTo(ControlMetrics metrics, ReplicatedStore store, Func<StandbyFacts?> facts)
    {
        var lag = metrics.Factory.CreateGauge(
            "orchestrator_standby_lag_seconds", "Age of the standby's copy, or +Inf without one; on the leader.",
            "volume");
        var healthy = metrics.Factory.CreateGauge(
            "orchestrator_standby_healthy", "1 if the standby could take over; on the leader.", "volume");
        metrics.Registry.AddBeforeCollectCallback(() =>
        {
            var all = facts() is { } known ? StatusesOf(store.State, known) : [];
            Gauges.SetAll(lag, all.ToDictionary(s => s.Key, s => LagOf(s.Value)));
            Gauges.SetAll(healthy, all.ToDictionary(s => s.Key, s => s.Value.Problem.Length == 0 ? 1.0 : 0));
        });
    }

    private static double LagOf(StandbyStatus status) => status.HasLagMs ? status.LagMs / 1e3 : double.PositiveInfinity;

    private static Dictionary<string, StandbyStatus> StatusesOf(ClusterState state, StandbyFacts facts) =>
        StandbyGroups.Of(state).Where(group => group.Policy is not null)
            .SelectMany(group => group.Volumes, (group, volume) => (volume.Name, StandbyHealth.StatusOf(group, facts)))
            .ToDictionary();
}
