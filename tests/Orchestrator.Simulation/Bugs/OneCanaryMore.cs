using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class OneCanaryMore : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) =>
        base.Reconcile(state.WithServices(AddCanary), nowMs, seed);

    private static void AddCanary(ServiceSpec spec)
    {
        if (spec.Update is { Canary: > 0 } policy)
            policy.Canary++;
    }
}
