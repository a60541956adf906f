using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class DatabaseDowngraded : Rules
{
    public override ReturnPlan PlanReturn(ClusterState state, StackApply apply, bool isAutomatic) =>
        base.PlanReturn(state, apply, isAutomatic) with { Spec = base.PlanReturn(state, apply, false).Spec };
}
