using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class BackOffNotAwaited : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed)
    {
        var result = base.Reconcile(state, nowMs, seed);
        foreach (var created in result.Operations.Select(operation => operation.CreateReplica).OfType<Replica>())
            created.NotBeforeMs = Math.Min(created.NotBeforeMs, nowMs + 200);
        return result;
    }
}
