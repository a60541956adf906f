using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A blue-green rollout moves the traffic to the new version only when all of its replicas serve.</summary>
internal sealed class Traffic(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        foreach (var set in result.Operations.Select(o => o.SetRollout).OfType<SetRollout>().Where(s => s.State == RolloutState.RolloutComplete && !s.RollsBack))
            if (state.Services[set.ServiceId] is var service && service.SpecRevision == set.SpecRevision
                && service.HasNoTraffic())
                Check(state, service);
    }

    private void Check(ClusterState state, Service service)
    {
        foreach (var slot in AskedSlots.Of(state, service).All)
            if (!state.ReplicasOf(service.Id).Slot(slot).All.Any(r => r.SpecRevision == service.SpecRevision && (r.IsServing() || r.State() == ReplicaState.Complete)))
                throw Violation($"{service.Id} gets the traffic for version {service.Version}, and {service.Name}.{slot} does not serve");
    }
}
