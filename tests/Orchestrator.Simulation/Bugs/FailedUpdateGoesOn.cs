using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class FailedUpdateGoesOn : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) =>
        base.Reconcile(state.WithServices(IgnoreFailures), nowMs, seed);

    private static void IgnoreFailures(ServiceSpec spec) =>
        (spec.Update ??= new RolloutPolicy()).FailureAction = FailureAction.Continue;
}
