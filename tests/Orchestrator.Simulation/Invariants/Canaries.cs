using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Before its promotion, a version reaches no more slots than it has canaries.</summary>
internal sealed class Canaries(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        foreach (var first in UpdateSteps.FindFirst(state, result).GroupBy(replica => replica.ServiceId))
        {
            var service = state.Services[first.Key];
            if (service is not { Spec.Update.Canary: > 0 and var most, Rollout: { Promoted: false, RolledBack: 0 } })
                continue;
            var reached = state.ReplicasOf(service.Id).All
                .Where(replica => replica.SpecRevision == service.SpecRevision && replica.IsServing()).Concat(first)
                .Select(replica => replica.Slot).Where(AskedSlots.Of(state, service).Contains).Distinct().ToList();
            if (reached.Count > most)
                throw Violation($"{service.Id} has {most} canaries, but reaches slots {string.Join(", ", reached)}");
        }
    }
}
