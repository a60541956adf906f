using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class LostJobsRepeated : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed)
    {
        var result = base.Reconcile(state, nowMs, seed);
        foreach (var operation in result.Operations)
            operation.CreateReplica?.OneAttempt = false;
        return result;
    }
}
