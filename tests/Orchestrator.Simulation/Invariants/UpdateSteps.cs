using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Finds the operations by which a decision advances an update.</summary>
internal static class UpdateSteps
{
    /// <summary>Returns the serving replicas that stop only for the new version, and leave their slots empty.</summary>
    public static IEnumerable<Replica> FindStopped(ClusterState state, ReconcileResult result) =>
        from operation in result.Operations
        where operation.SetDesired is { MakesRoomFor.Length: 0 }
        let old = state.Replicas.GetValueOrDefault(operation.SetDesired.ReplicaId)
        where old?.IsServing() == true
        let service = state.Services[old.ServiceId]
        where IsUpdated(service, result) && old.SpecRevision != service.SpecRevision && MayStay(state, service, old)
        let slot = state.ReplicasOf(service.Id).Slot(old.Slot).All
        where !slot.Any(other => other != old && other.IsServing()) && !service.Rests(slot)
        select old;

    /// <summary>Returns the new replicas that bring the new version to slots which had only an earlier one.</summary>
    public static IEnumerable<Replica> FindFirst(ClusterState state, ReconcileResult result) =>
        from created in result.Operations.Select(operation => operation.CreateReplica).OfType<Replica>()
        let service = state.Services.GetValueOrDefault(created.ServiceId)
        where service is not null && IsUpdated(service, result) && created.SpecRevision == service.SpecRevision
        let slot = state.ReplicasOf(service.Id).Slot(created.Slot).All
        where !slot.Any(replica => replica.SpecRevision == service.SpecRevision)
        where slot.LastOrDefault() is { } old && old.Spec.Mode == service.Spec.Mode && old.IsHealthy()
        where state.Accounts.DemandsOn(service.Stack).AreMetBy(service.SpecOf(slot[^1]))
        select created;

    private static bool IsUpdated(Service service, ReconcileResult result) =>
        service is { Removing: false, Stopped: false, Run: null } && service.IsUnderWay()
        && service.Rollout.WithoutTraffic.Count == 0
        && !result.Operations.Any(each => each.SetRollout is { RollsBack: true } set && set.ServiceId == service.Id);

    private static bool MayStay(ClusterState state, Service service, Replica old) =>
        AskedSlots.Of(state, service).Contains(old.Slot) && !old.Rebalancing && old.Spec.Mode == service.Spec.Mode
        && state.Nodes[old.NodeId] is { Status: NodeStatus.NodeReady } node && !node.IsDraining()
        && Oracle.Allows(service.Spec, node) && !ReplicaLimits.AreOld(state, service, old);
}
