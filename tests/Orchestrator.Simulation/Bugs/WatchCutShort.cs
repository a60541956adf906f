using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class WatchCutShort : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed)
    {
        var result = base.Reconcile(state, nowMs, seed);
        var early = base.Reconcile(state, nowMs + 4000, seed).Operations.Except(result.Operations)
            .Where(operation => operation.SetRollout?.State == RolloutState.RolloutComplete);
        return result with { Operations = [.. result.Operations, .. early] };
    }
}
