using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class FirstGpuForAll : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed)
    {
        var result = base.Reconcile(state, nowMs, seed);
        foreach (var operation in result.Operations)
            if ((operation.CreateReplica?.Gpus ?? operation.AssignReplica?.Gpus) is [_] gpus)
                gpus[0] = 0;
        return result;
    }
}
