using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Spreads the replicas out again that were crowded onto other nodes while one was away. They move one at a
/// time, after that node is back and steady.</summary>
internal static class Spreading
{
    private const long SteadyMs = 60_000;
    private const int MaxLooks = 50;

    // A service that never gets calm must not be examined in every round for ever.
    private const long LongestMs = 3_600_000;

    public static void Run(Round round)
    {
        var state = round.State;
        var steadyMs = state.Cluster is { RebalanceAfterMs: > 0 and < SteadyMs } set ? set.RebalanceAfterMs : SteadyMs;
        var returned = state.Unsteady.Select(id => state.Nodes[id])
            .Where(node => node.Answers() && !node.IsShuttingDown() && node.Condition?.Empties != true)
            .Where(node => node.Absence is not null && round.IsPast(node.Absence.BackMs + steadyMs)).ToList();
        if (returned.Count == 0 || state.Unsettled.Any(id => IsMoving(state, id)))
            return;
        foreach (var node in returned)
        {
            var crowded = state.Services.Values.Where(service => service.Spec.Strategy == PlacementStrategy.Spread)
                .Where(service => FindCrowded(state, service, node).Any())
                .ToLookup(service => Rebalancing.IsCalm(state, service));
            var moves = crowded[true].SelectMany(service => ProposeSpread(round, service, node).Take(1))
                .Concat(ProposeRelief(round, node).Take(MaxLooks));
            if (moves.Any(move => VoluntaryMoves.TryMove(round, move)))
                return;
            // A crowded service that is not calm yet may become able to move.
            if (!crowded[false].Any() || round.IsPast(node.Absence.BackMs + LongestMs))
                round.Do(new Operation { EndAbsence = new EndAbsence { NodeId = node.Id } });
        }
    }

    private static ILookup<string, Replica> FindCrowds(ClusterState state, Service service) =>
        state.ReplicasOf(service.Id).All.Where(replica => replica.IsLive()).ToLookup(replica => replica.NodeId);

    private static IEnumerable<Replica> FindCrowded(ClusterState state, Service service, Node returned)
    {
        var crowds = FindCrowds(state, service);
        return crowds.Where(crowd => IsWorthMoving(crowd.Count(), crowds[returned.Id].Count()))
            .OrderByDescending(crowd => crowd.Count()).SelectMany(crowd => crowd)
            .Where(replica => WasPlacedDuring(returned.Absence, replica));
    }

    private static IEnumerable<MoveProposal> ProposeSpread(Round round, Service service, Node returned)
    {
        var crowds = FindCrowds(round.State, service);
        return FindCrowded(round.State, service, returned).SelectMany(replica =>
            Propose(round, replica, to => IsWorthMoving(crowds[replica.NodeId].Count(), crowds[to.Id].Count())));
    }

    // Services with one replica form no crowds of their own, but together they overload the node that was there first.
    private static IEnumerable<MoveProposal> ProposeRelief(Round round, Node returned)
    {
        var (state, empty) = (round.State, NodeLoad.Of(round.State, returned));
        var loads = state.Ranking.Select(rank => NodeLoad.Of(state, state.Nodes[rank.NodeId]))
            .Where(load => load.IsFullerThan(empty.Reserved, empty.Live)).OrderByDescending(load => load.Live);
        return from load in loads
               from replica in state.ReplicasOn(load.Node.Id).All.Values
               where WasPlacedDuring(returned.Absence, replica) && load.GainsFrom(replica, empty)
                   && replica.Spec.Strategy == PlacementStrategy.Spread
               from move in Propose(round, replica, to => load.GainsFrom(replica, NodeLoad.Of(state, to)))
               where Rebalancing.IsCalm(state, state.Services[replica.ServiceId])
               select move;
    }

    private static IEnumerable<MoveProposal> Propose(Round round, Replica replica, Func<Node, bool> isGain)
    {
        var move = new MoveProposal(replica, () => Rebalancing.FindTarget(round, replica, isGain));
        return replica.IsServing() && round.State.Nodes[replica.NodeId].Answers()
            && VoluntaryMoves.MayMove(round.State, move) ? [move] : [];
    }

    private static bool IsWorthMoving(int here, int there) => here - there >= 2;

    private static bool WasPlacedDuring(Absence absence, Replica replica) =>
        replica.IsPlaced() && replica.CreatedMs >= absence.AwayMs && replica.CreatedMs <= absence.BackMs;

    public static bool IsMoving(ClusterState state, string serviceId) =>
        state.ReplicasOf(serviceId).All.Any(replica => replica.IsLive() && replica.Rebalancing);
}
