using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Explains why a replica is on its node, or has none. It returns the scheduler's decision about every node,
/// as if the replica were placed now.</summary>
public static class PlacementReview
{
    /// <summary>Returns the nodes that could take the replica, best first, and then the other nodes with the reason.
    /// The resources that the replica uses now are treated as free.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="replica">A replica of this state.</param>
    /// <param name="nowMs">The leader's clock. If it is 0, failed starts on a node are considered even if they are
    /// old.</param>
    public static IReadOnlyList<NodeVerdict> Of(ClusterState state, Replica replica, long nowMs = 0)
    {
        var service = state.Services[replica.ServiceId];
        var scheduler = new Scheduler(Without(state, replica).At(nowMs));
        var spec = PlacementRules.For(service, replica);
        var volumes = new VolumePlaces(state).FiltersOf(service, spec, replica.Slot);
        var placing = new Placing(scheduler, service.Id, spec, volumes);
        var candidates = state.Nodes.Values.Select(scheduler.CandidateOf).ToList();
        var preemption = new Preemption(scheduler.State, scheduler, new HashSet<string>(), []);
        var groups = new SpreadCounts(placing, candidates.Where(c => c.TakesReplicas));
        return
        [
            .. candidates.Select(c => (Node: c, Refusal: placing.Refusal(c), Paths: groups.PathsOf(c)))
                .OrderBy(c => c.Refusal is not null)
                .ThenBy(c => placing.Fails(c.Node))
                .ThenBy(c => c.Paths, Comparer<string[]>.Create(groups.Compare))
                .ThenBy(c => placing.RankOf(c.Node))
                .Select(c => Typed(
                    Verdict(c.Node, Words(c.Refusal, preemption, c.Node, placing), placing, groups, c.Paths, replica),
                    c.Refusal, c.Node.Node)),
        ];
    }

    private static NodeVerdict Typed(NodeVerdict verdict, Filter? refusal, Node node)
    {
        if (refusal is null)
            return verdict;
        verdict.Reason = refusal.FullNetwork.Length > 0 ? ReplicaReason.NoAddress : refusal.Reason;
        verdict.Remedy = refusal.Remedy(node);
        return verdict;
    }

    private static string Words(Filter? refusal, Preemption preemption, Candidate candidate, Placing placing) => refusal is null ? ""
        : preemption.On(candidate.Node, placing) is { Victims.Count: > 0 } room
            ? $"{refusal.Explain}; would stop {Preemption.Names(room.Victims)}"
        : refusal.Explain;

    private static NodeVerdict Verdict(Candidate candidate, string refusal, Placing placing, SpreadCounts groups, string[] paths, Replica replica) => new()
    {
        NodeId = candidate.Node.Id,
        Hostname = candidate.Node.Hostname,
        Refusal = refusal,
        Current = candidate.Node.Id == replica.NodeId,
        OfService = placing.Counts.Staying(candidate.Node.Id),
        FreePermille = (int)NodeRank.Share(candidate.Node, candidate.FreeNanoCpus, Math.Max(0, candidate.SpareBytes)),
        Drawback = refusal.Length > 0 ? "" : placing.DrawbackOf(candidate).Describe(),
        Live = candidate.Live,
        StartFailure = StartFailures.Reason(candidate.Node, placing.ServiceId, placing.NowMs) ?? "",
        Groups = { placing.Spec.Spread.Zip(paths, (field, path) => new SpreadGroup { Field = field, Value = path[(path.LastIndexOf('\0') + 1)..], Replicas = groups.Of(path) }) },
    };

    internal static ClusterState Without(ClusterState state, Replica replica)
    {
        var draft = new Draft(state, state.Revision, state.Term, 0);
        draft.Remove(replica);
        draft.Finish();
        return draft.ToState(state.Answered);
    }
}
