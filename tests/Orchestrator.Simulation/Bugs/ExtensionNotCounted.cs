using Orchestrator.Model;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The leader believes that the owner has stopped writing at the end of its own lease.</summary>
internal sealed class ExtensionNotCounted : Rules
{
    public override StandbyFacts Seen(StandbyFacts facts) =>
        facts with { Reports = facts.Reports.ToDictionary(report => report.Key, report => Without(report.Value)) };

    private static StandbyReport Without(StandbyReport report)
    {
        var changed = report.Clone();
        foreach (var answer in changed.Recalled)
            answer.ExtendedMs = 0;
        return changed;
    }
}
