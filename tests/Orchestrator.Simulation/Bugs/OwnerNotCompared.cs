using Orchestrator.Model;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The leader does not notice that an owner has come back with older files than its standby has.</summary>
internal sealed class OwnerNotCompared : Rules
{
    public override StandbyFacts Seen(StandbyFacts facts) =>
        facts with { Reports = facts.Reports.ToDictionary(report => report.Key, report => Without(report.Value)) };

    private static StandbyReport Without(StandbyReport report)
    {
        var changed = report.Clone();
        foreach (var volume in changed.Volumes)
            volume.ClearPosition();
        return changed;
    }
}
