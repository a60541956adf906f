using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class ParallelismIgnored : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) =>
        base.Reconcile(state.WithServices(spec => (spec.Update ??= new RolloutPolicy()).Parallelism = 0), nowMs, seed);
}
