using Orchestrator.Model.Fencing;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Gives a service a successor at once if all of its ready replicas are on silent nodes. It is a move, so the
/// old replica serves on if it can, and stays if its node is back in time.</summary>
internal static class Rescues
{
    public static void Run(Round round)
    {
        var state = round.State;
        var silent = state.Unsteady.Select(id => state.Nodes[id]).Where(node => node.IsSilent()).ToList();
        if (silent.Count == 0 || MassLoss.AreMany(silent.Count, state.Nodes.Values.Count(IsUp)))
            return;
        var scheduler = round.CreateScheduler(state);
        var stranded = silent.SelectMany(node => state.ReplicasOn(node.Id).All.Values)
            .Where(replica => FreeReplicas.MayMove(state, replica) || FreeReplicas.MayStartElsewhere(state, replica))
            .Where(replica => !HasBeenTried(state, replica))
            .DistinctBy(replica => replica.ServiceId).Where(replica => !HasOther(state, replica.ServiceId));
        foreach (var replica in stranded.OrderByDescending(replica => replica.Spec.Priority))
        {
            var service = state.Services[replica.ServiceId];
            if (scheduler.Place(service.Id, PlacementRules.For(service, replica), 1).Placed is [var node])
                Replace(round, service, replica, node);
        }
        foreach (var replica in silent.SelectMany(node => state.ReplicasOn(node.Id).All.Values))
            if (replica is { Rebalancing: true, Desired: DesiredState.DesiredRunning } && replica.IsLive())
                Redirect(round, scheduler, replica);
    }

    private static void Replace(Round round, Service service, Replica replica, Node node)
    {
        round.MoveTo(service, replica, node);
        if (!replica.IsHealthy())
            round.Shut(replica, null);
    }

    // The nodes of one site fall silent one after the other, so a successor may have gone to the next of them.
    private static void Redirect(Round round, Scheduler scheduler, Replica replica)
    {
        var (state, service) = (round.State, round.State.Services[replica.ServiceId]);
        var others = state.ReplicasOf(service.Id).Slot(replica.Slot).All.Where(r => r.Id != replica.Id && r.IsLive());
        if (others.ToList() is not [{ Desired: DesiredState.DesiredRunning, RunningMs: 0 } successor]
            || replica.SpecRevision != service.SpecRevision
            || !state.Nodes.GetValueOrDefault(successor.NodeId).IsSilent()
            || scheduler.Place(service.Id, PlacementRules.For(service, replica), 1).Placed is not [var node])
            return;
        round.Shut(successor, null);
        round.MoveTo(service, replica, node);
    }

    private static bool IsUp(Node node) => node.Status != NodeStatus.NodeDown;

    // A successor that has failed is not tried again, because a move has no back-off.
    private static bool HasBeenTried(ClusterState state, Replica replica) =>
        state.ReplicasOf(replica.ServiceId).Slot(replica.Slot).All.Any(other =>
            other.Id != replica.Id && other.CreatedMs >= state.Nodes[replica.NodeId].SilentSinceMs);

    // Returns whether the service has a ready replica on a node that answers, or is getting one.
    private static bool HasOther(ClusterState state, string serviceId) => state.ReplicasOf(serviceId).All.Any(other =>
        other.IsLive() && other.Desired == DesiredState.DesiredRunning
        && (other.Rebalancing || (other.IsServing() && state.Nodes.GetValueOrDefault(other.NodeId).Answers())));
}
