using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The alert about a lost machine stands for all problems that begin while it is open.</summary>
internal sealed class EffectsNotSent : Rules
{
    public override ChangeAlerts? Alerts(
        AlertRounds rounds, ClusterState state, IReadOnlyList<Finding> findings, IReadOnlyList<Finding> unserved,
        long nowMs)
    {
        var open = state.Alerts.Alerts.Where(alert => alert.EndedMs == 0).Select(alert => alert.Finding).ToList();
        bool IsHeard(Finding finding) =>
            !open.Exists(AlertRules.IsLoss) || open.Exists(old => AlertRules.KeyOf(old) == AlertRules.KeyOf(finding));
        return base.Alerts(rounds, state, [.. findings.Where(IsHeard)], [.. unserved.Where(IsHeard)], nowMs);
    }
}
