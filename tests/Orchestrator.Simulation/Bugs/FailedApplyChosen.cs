using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class FailedApplyChosen : Rules
{
    public override StackApply? FindLastUp(ClusterState state, IReadOnlyList<StackApply> applies) =>
        applies.SkipLast(1).LastOrDefault();
}
