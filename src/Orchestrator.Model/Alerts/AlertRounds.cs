using Orchestrator.Model.State;

namespace Orchestrator.Model.Alerts;

/// <summary>The rounds of one leader. They add the problems that show only over time to those of <c>orc doctor</c>.
/// </summary>
public sealed class AlertRounds
{
    private const long SlowStartMs = 45_000;

    private readonly RepeatedLosses _losses = new RepeatedLosses();
    private Dictionary<string, long> _unservedSince = [];

    public AlertTracker Tracker { get; } = new AlertTracker();

    /// <param name="unserved">A finding for each service that serves nobody now, even during an ordinary start.</param>
    /// <returns>The change of the state, or null if it needs none.</returns>
    public ChangeAlerts? Next(
        ClusterState state, IReadOnlyList<Finding> findings, IReadOnlyList<Finding> unserved, long nowMs)
    {
        _unservedSince = unserved.Select(AlertRules.KeyOf).Distinct()
            .ToDictionary(key => key, key => Math.Min(nowMs, _unservedSince.GetValueOrDefault(key, nowMs)));
        // An alert does not end while its service starts, because "resolved" means that the service works.
        var open = state.Alerts.Alerts.Where(alert => alert.EndedMs == 0).Select(a => AlertRules.KeyOf(a.Finding))
            .ToHashSet();
        var late = unserved.Where(finding => open.Contains(AlertRules.KeyOf(finding))
            || nowMs - _unservedSince[AlertRules.KeyOf(finding)] >= SlowStartMs);
        var all = findings.Concat(late).Concat(FindUnconfirmed(state, findings))
            .Concat(_losses.Next(state, findings, nowMs)).Concat(Failovers.In(state, nowMs));
        // The next owner of a name must not learn of the problems that its former stack had.
        if (state.Cluster?.EndedNames.Count > 0)
            Tracker.Forget(stack => EndedNames.EndOf(state, stack));
        return Tracker.Next(state.Alerts, all, nowMs);
    }

    // A replica on a silent node still counts as serving, but nobody knows whether it does.
    private static IEnumerable<Finding> FindUnconfirmed(ClusterState state, IReadOnlyList<Finding> findings) =>
        from alert in state.Alerts.Alerts
        where alert is { EndedMs: 0, Finding: { Subject: "service", Outage: true } }
        let serving = state.ReplicasOf(alert.Finding.About).All.Where(replica => replica.IsServing()).ToList()
        where serving.Count > 0 && serving.TrueForAll(each => state.Nodes.GetValueOrDefault(each.NodeId).IsSilent())
        where !findings.Where(each => each is { Subject: "service", Part: "" }).Select(AlertRules.KeyOf)
            .Contains(AlertRules.KeyOf(alert.Finding))
        select alert.Finding;
}
