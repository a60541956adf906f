using Orchestrator.Model.Standbys;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The leader takes each copy for a fresh one.</summary>
internal sealed class OldCopyPromoted : Rules
{
    public override StandbyFacts Seen(StandbyFacts facts) => facts with { ClusterMs = 0 };
}
