using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Reconciling;

/// <summary>Moves one replica from a node that lacks memory. The move ends the shortage in the state, so that the next
/// one needs a new measurement.</summary>
internal static class Reliefs
{
    private const long RunsMs = 60_000, SparedMs = 3_600_000;
    private const int MaxLooks = 10, MaxFilledPercent = 80;

    public static void Run(Round round)
    {
        var state = round.State;
        var lacking = state.Unsteady.Select(id => state.Nodes[id])
            .Where(node => node.Room?.LacksMemory == true && node.Answers()).ToList();
        if (lacking.Count == 0 || state.Unsettled.Any(id => Spreading.IsMoving(state, id)))
            return;
        if (lacking.Find(node => Propose(round, node).Any(move => VoluntaryMoves.TryMove(round, move))) is { } relieved)
            round.Do(new Operation { NoteSizes = new NoteSizes { RelievedNodeId = relieved.Id } });
    }

    // A smaller replica must not move just because it has started a moment earlier.
    private static IEnumerable<MoveProposal> Propose(Round round, Node node) =>
        (from replica in round.State.ReplicasOn(node.Id).All.Values
         where replica.SizeBytes > 0 && replica.IsServing()
         let move = new MoveProposal(
             replica, () => Rebalancing.FindTarget(round, replica, to => HasRoom(round, to, replica)))
         where VoluntaryMoves.MayMove(round.State, move)
             && Rebalancing.IsCalm(round.State, round.State.Services[replica.ServiceId])
         orderby replica.SizeBytes descending
         select move).TakeWhile(move => round.IsPast(move.Replica.RunningMs + RunsMs)).Take(MaxLooks);

    // Programs outside of the cluster may fill a node, so its sizes alone could draw a replica back.
    private static bool HasRoom(Round round, Node node, Replica replica) => node.Room?.LacksMemory != true
        && round.State.ReplicasOn(node.Id).SizeBytes + Sizes.Of(replica.Spec, replica.SizeBytes)
            <= node.Description.MemoryBytes / 100 * MaxFilledPercent
        && (node.Room is not { RelievedMs: > 0 } room || round.IsPast(room.RelievedMs + SparedMs));
}
