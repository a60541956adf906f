using Orchestrator.Model.Fencing;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Gives a service a successor at once if all of its ready replicas are on silent nodes. The other replicas
/// there get <see cref="Spares"/> a little later. These are moves, so the old replica serves on if it can.</summary>
internal static class Rescues
{
    public static void Run(Round round)
    {
        var state = round.State;
        Spares.Drop(round);
        var silent = state.Unsteady.Select(id => state.Nodes[id]).Where(node => node.IsSilent()).ToList();
        if (silent.Count == 0 || MassLoss.AreMany(silent.Count, state.Nodes.Values.Count(IsUp)))
            return;
        var scheduler = round.CreateScheduler(state);
        var replicas = silent.SelectMany(node => state.ReplicasOn(node.Id).All.Values).ToList();
        var rescues = replicas.Where(replica => IsNeededNow(state, replica))
            .Select(replica => Propose(scheduler, state, replica)).Where(move => VoluntaryMoves.MayMove(state, move))
            .DistinctBy(move => move.Replica.ServiceId).Where(move => !HasOther(state, move.Replica.ServiceId));
        var spares = replicas.Where(replica => Spares.IsDue(round, replica))
            .Select(replica => Propose(scheduler, state, replica));
        foreach (var move in ByPriority(rescues).Concat(ByPriority(spares)).DistinctBy(move => move.Replica.Id))
            VoluntaryMoves.TryMove(round, move);
        foreach (var replica in replicas.Where(replica => replica.Rebalancing))
            if (FindStuck(state, replica) is { } stuck)
                VoluntaryMoves.TryMove(
                    round, Propose(scheduler, state, replica) with { Stuck = stuck, SinceMs = long.MaxValue });
    }

    private static IEnumerable<MoveProposal> ByPriority(IEnumerable<MoveProposal> moves) =>
        moves.OrderByDescending(move => move.Replica.Spec.Priority);

    private static MoveProposal Propose(Scheduler scheduler, ClusterState state, Replica replica) =>
        new MoveProposal(replica, () => FindTarget(scheduler, state.Services[replica.ServiceId], replica))
        {
            SinceMs = state.Nodes[replica.NodeId].SilentSinceMs,
        };

    /// <summary>Takes room for a replacement beside the replica. Returns null if no node has any.</summary>
    public static Node? FindTarget(Scheduler scheduler, Service service, Replica replica) =>
        scheduler.Place(service.Id, PlacementRules.For(service, replica), 1).Placed is [var node] ? node : null;

    // A replica moves before it serves if requests wait for its wake, or if its node has never got it.
    private static bool IsNeededNow(ClusterState state, Replica replica) => replica.IsServing()
        || replica.State() == ReplicaState.Assigned
        || state.Services.GetValueOrDefault(replica.ServiceId)?.IsWaking() == true;

    // The nodes of one site fall silent one after the other, so a successor may have gone to the next of them.
    private static Replica? FindStuck(ClusterState state, Replica replica) =>
        state.ReplicasOf(replica.ServiceId).Slot(replica.Slot).All.FirstOrDefault(other => other.Id != replica.Id
            && other is { Desired: DesiredState.DesiredRunning, RunningMs: 0 } && other.IsLive()
            && state.Nodes.GetValueOrDefault(other.NodeId).IsSilent());

    private static bool IsUp(Node node) => node.Status != NodeStatus.NodeDown;

    // Returns whether the service has a ready replica on a node that answers, or is getting one.
    private static bool HasOther(ClusterState state, string serviceId) => state.ReplicasOf(serviceId).All.Any(other =>
        other.IsLive() && other.Desired == DesiredState.DesiredRunning
        && (other.Rebalancing || (other.IsServing() && state.Nodes.GetValueOrDefault(other.NodeId).Answers())));
}
