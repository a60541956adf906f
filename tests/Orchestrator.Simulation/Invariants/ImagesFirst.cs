using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>An update stops a serving replica only if another one of its slot serves, or if a node has the new
/// image. Jobs are an exception, because they may end at any time.</summary>
internal sealed class ImagesFirst(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        if (!result.Operations.Any(o => o.SetDesired is not null))
            return;
        var (next, _) = Cluster.Rules.Apply(state, new Change { NowMs = nowMs, Operations = { result.Operations } }, state.Revision + 1, state.Term, "check");
        foreach (var stopped in result.Operations.Select(o => o.SetDesired).OfType<SetDesired>().Where(s => s.MakesRoomFor.Length == 0).Select(s => state.Replicas[s.ReplicaId]))
            if (stopped.IsServing() && next.Services.GetValueOrDefault(stopped.ServiceId) is { } service && IsForUpdate(state, service, stopped) && !IsFollowed(next, stopped))
                throw Violation($"{stopped.Id} is stopped, and no node has the image of the next {service.Id}.{stopped.Slot}: {string.Join("; ", result.Operations.Select(ChangeText.Of))}");
    }

    private static bool IsForUpdate(ClusterState state, Service service, Replica replica) =>
        service is { Removing: false, Spec.Job: null, Rollout.WithoutTraffic.Count: 0 }
        && replica.SpecRevision != service.SpecRevision
            && AskedSlots.Of(state, service).Contains(replica.Slot)
        && state.Nodes.GetValueOrDefault(replica.NodeId) is { Status: NodeStatus.NodeReady } node && !node.IsDraining()
        && Oracle.Allows(service.Spec, node)
        && (service.Spec.Mode != ServiceMode.Global || AskedSlots.SlotOf(node) == replica.Slot);

    private bool IsFollowed(ClusterState state, Replica stopped) => state.ReplicasOf(stopped.ServiceId).Slot(stopped.Slot).All
        .Any(r => r.IsLive() && r.Desired == DesiredState.DesiredRunning && (r.IsServing() || HasImage(r)));

    private bool HasImage(Replica next) => next.Preparation is { Done: true } preparation && Cluster.Machine(preparation.NodeId) is { } machine
        && (machine.WasWiped || machine.Images.Contains(next.Spec.Container.Image));
}
