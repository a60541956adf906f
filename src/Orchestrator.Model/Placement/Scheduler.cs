using System.Collections.Immutable;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Chooses nodes for a batch of replicas. Each choice takes into account the replicas that were placed before.
/// Filters come first, then preferences. The best of the remaining nodes has the fewest replicas of the service. Equal
/// nodes are compared by free resources, number of replicas, and id. The state keeps the nodes in this order, so that
/// only a few must be read.</summary>
internal sealed class Scheduler(ClusterState state)
{
    private readonly Dictionary<string, Candidate> _candidates = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ServiceCounts> _counts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, IReadOnlyList<Service>> _keepingAway = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<Members>> _members = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Explanation> _refusals = new(StringComparer.Ordinal);
    private readonly ImmutableSortedSet<NodeRank>.Builder _ranking = state.Ranking.ToBuilder();
    private readonly List<Candidate> _moved = [];
    private long? _diskLimit;

    public ClusterState State => state;

    public KeptRoom? Kept { get; init; }

    public GpuChoices? ChosenGpus { get; init; }

    /// <inheritdoc cref="Drawback.FindDiskLimit"/>
    public long DiskLimit =>
        _diskLimit ??= Drawback.FindDiskLimit(state.Ranking.Select(rank => state.Nodes[rank.NodeId]));

    public NetworkPlaces Networks { get; } = new(state);

    /// <summary>Finds nodes for <paramref name="count"/> replicas of one spec. If it cannot place all of them, it also
    /// returns the reason.</summary>
    public (IReadOnlyList<Node> Placed, Explanation? Why) Place(string serviceId, ServiceSpec spec, int count)
    {
        var (placing, ready) = (new Placing(this, serviceId, spec), new List<Node>());
        foreach (var node in HaveImage(serviceId, spec))
            if (ready.Count < count && placing.Refusal(CandidateOf(node)) is null)
            {
                placing.PlaceOn(CandidateOf(node));
                ready.Add(node);
            }
        File();
        if (ready.Count == count)
            return (ready, null);
        var (placed, reason) = Fill(placing, count - ready.Count);
        return ([.. ready, .. placed], reason);
    }

    /// <summary>Places one replica like <see cref="Place"/>, but prefers the node <paramref name="homeId"/> if it can
    /// take the replica.</summary>
    public (IReadOnlyList<Node> Placed, Explanation? Why) PlaceAtHome(
        string serviceId, ServiceSpec spec, string? homeId, params IEnumerable<Filter> more)
    {
        var placing = new Placing(this, serviceId, spec, more);
        if (homeId is null || !state.Nodes.TryGetValue(homeId, out var node) || placing.Refusal(CandidateOf(node)) is not null)
            return Fill(placing, 1);
        placing.PlaceOn(CandidateOf(node));
        File();
        return ([node], null);
    }

    /// <summary>Places one replica on this node, or returns the reason why it cannot run there.</summary>
    public (IReadOnlyList<Node> Placed, Explanation? Why) PlaceOn(string serviceId, ServiceSpec spec, Node node)
    {
        var placing = new Placing(this, serviceId, spec);
        if (placing.Refusal(CandidateOf(node)) is { } filter)
            return ([], Explanation.NoneFits($"{node.Hostname} {filter.Predicate}"));
        placing.PlaceOn(CandidateOf(node));
        File();
        return ([node], null);
    }

    /// <summary>Places one replica on the best of these nodes. If none can take it, the result has the failed filter of
    /// each node.</summary>
    public (Node? Placed, IReadOnlyList<Filter?> Refusals) PlaceAmong(
        string serviceId, ServiceSpec spec, IReadOnlyList<Node> nodes, params IEnumerable<Filter> more)
    {
        var placing = new Placing(this, serviceId, spec, more);
        var refusals = nodes.Select(n => placing.Refusal(CandidateOf(n))).ToList();
        if (nodes.Where((_, i) => refusals[i] is null).Select(CandidateOf).MinBy(placing.RankOf) is not { } best)
            return (null, refusals);
        placing.PlaceOn(best);
        File();
        return (best.Node, []);
    }

    /// <summary>Reserves room that is about to become free on the node, so that no other replica of the batch gets
    /// it.</summary>
    public void Claim(Placing placing, Node node)
    {
        placing.PlaceOn(CandidateOf(node));
        File();
    }

    /// <summary>Treats the replica as ended until <see cref="Return"/> is called for it. So the replica that will
    /// replace it may take its room.</summary>
    public void Leave(Replica replica)
    {
        if (state.Nodes.GetValueOrDefault(replica.NodeId) is not { } node)
            return;
        var without = _candidates[node.Id] = CandidateOf(node).Without([replica]);
        CountsOf(replica.ServiceId).Remove(node.Id, replica.Desired == DesiredState.DesiredRunning);
        Refile(without);
    }

    public void Return(Replica replica)
    {
        if (state.Nodes.GetValueOrDefault(replica.NodeId) is not { } node)
            return;
        CandidateOf(node).Return(replica);
        CountsOf(replica.ServiceId).Add(node.Id, replica.Desired == DesiredState.DesiredRunning);
        Refile(CandidateOf(node));
    }

    /// <summary>Returns the services of a stack that have anti-affinity rules.</summary>
    public IReadOnlyList<Service> WithAntiAffinityIn(string stack)
    {
        if (!_keepingAway.TryGetValue(stack, out var found))
            _keepingAway[stack] = found = [.. (state.Stacks.GetValueOrDefault(stack)?.Spec.Services ?? [])
                .Select(s => state.Services.GetValueOrDefault(ServiceIds.Of(stack, s.Name))).OfType<Service>()
                    .Where(s => s.Spec.AntiAffinity.Count > 0)];
        return found;
    }

    /// <summary>Counts the replicas of the other services that keep copies of this service's data.</summary>
    public List<ServiceCounts> CountsOfFellows(string serviceId, ServiceSpec spec)
    {
        if (spec.Replicas != 1 || !Members.MayBeMember(spec)
            || state.Services.GetValueOrDefault(serviceId)?.Stack is not { } stack)
            return [];
        if (!_members.TryGetValue(stack, out var systems))
            _members[stack] = systems = Members.In(state.Stacks.GetValueOrDefault(stack)?.Spec.Services ?? []);
        var fellows = systems.Find(members => members.Services.Any(each => each.Name == spec.Name))?.Services ?? [];
        var others = fellows.Where(each => each.Name != spec.Name);
        return [.. others.Select(each => CountsOf(ServiceIds.Of(stack, each.Name)))];
    }

    /// <summary>Counts the replicas of a service, including those that this scheduler has just placed. For a job with a
    /// schedule, it counts the replicas of its runs.</summary>
    public ServiceCounts CountsOf(string serviceId)
    {
        if (!_counts.TryGetValue(serviceId, out var counts))
            _counts[serviceId] = counts = Count(serviceId);
        return counts;
    }

    public Candidate CandidateOf(Node node)
    {
        if (!_candidates.TryGetValue(node.Id, out var candidate))
            _candidates[node.Id] = candidate = new(state, node);
        return candidate;
    }

    /// <summary>Records that the rank of the node has changed, because it got a replica. The sorted set of nodes is
    /// updated after the current service is placed.</summary>
    public void Moved(Candidate candidate) => _moved.Add(candidate);

    /// <summary>Returns the reason why replicas found no node, such as "no node fits: 2 nodes are drained". If only
    /// addresses are missing, it is "no address: network shop_default is full on a (253 of 253)".</summary>
    public Explanation Explain(Placing placing)
    {
        if (state.Nodes.IsEmpty)
            return Explanation.NoNode("the cluster has none yet");
        var refusals = state.Nodes.Values.Select(CandidateOf).Select(c => (Node: c, Filter: placing.Refusal(c))).Where(r => r.Filter is not null).ToList();
        if (refusals.Count > 0 && refusals.TrueForAll(r => r.Filter!.FullNetwork.Length > 0))
            return Networks.Explain(refusals.ConvertAll(r => (r.Node, r.Filter!.FullNetwork)));
        var reasons = refusals.CountBy(r => r.Filter!.Predicate)
            .OrderByDescending(r => r.Value).ThenBy(r => r.Key, StringComparer.Ordinal);
        var text = string.Join("; ", reasons.Select(r => Filter.Count(r.Value, r.Key)));
        return refusals.Exists(r => r.Filter!.Reason == ReplicaReason.NoPlatform)
            && !state.Nodes.Values.Any(node => NodeRules.Suits(placing.Spec, node, state.Cluster))
                ? Explanation.NoPlatform(text) : Explanation.NoneFits(text);
    }

    private ServiceCounts Count(string serviceId)
    {
        var (service, all) = (state.Services.GetValueOrDefault(serviceId), state.ReplicasOf(serviceId).All);
        if (service is not null && service.Spec.IsScheduled())
            return new ServiceCounts(service.Runs.SelectMany(run => state.ReplicasOf(run).All), []);
        var outgoing = service?.Spec.Update?.Order != RolloutOrder.StartFirst ? []
            : all.Where(r => r.SpecRevision != service.SpecRevision)
                .Where(r => r.IsLive() && r.Desired == DesiredState.DesiredRunning);
        return new ServiceCounts(all, outgoing);
    }

    /// <summary>Returns the nodes that have already pulled the image for a waiting replica of the service. The
    /// scheduler tries them first, because the replica can start there at once.</summary>
    private IEnumerable<Node> HaveImage(string serviceId, ServiceSpec spec) => state.ReplicasOf(serviceId).Unsettled.SelectMany(slot => state.ReplicasOf(serviceId).Slot(slot).All)
        .Where(r => r is { Preparation.Done: true } && r.IsPreparing() && r.Spec.Container.ImageDigest == spec.Container.ImageDigest && r.Spec.Container.Image == spec.Container.Image)
        .Select(r => state.Nodes.GetValueOrDefault(r.Preparation.NodeId)).OfType<Node>();

    private (IReadOnlyList<Node> Placed, Explanation? Why) Fill(Placing placing, int count)
    {
        var spec = placing.Spec;
        // If no node could take an earlier service, no node can take another one with the same rules. While replicas
        // are placed, nodes only get fuller.
        if (_refusals.Count > 0 && placing.ClassKey is { } key && _refusals.TryGetValue(key, out var known))
            return ([], known);
        var placed = new List<Node>(count);
        // The replicas of the service must run on the same node. So the first one is placed alone, and decides where
        // the others go.
        if (count > 1 && spec.Affinity.Contains(spec.Name))
            Fill(placing, placed, 1);
        Fill(placing, placed, count);
        return (placed, placed.Count == count ? null : Refuse(placing));
    }

    private Explanation Refuse(Placing placing)
    {
        var reason = Explain(placing);
        if (placing.ClassKey is { } key)
            _refusals[key] = reason;
        return reason;
    }

    private void Fill(Placing placing, List<Node> placed, int count)
    {
        if (placing.Spec.Spread.Count > 0)
            FillGroups(placing, placed, count);
        else
            FillBest(placing, placed, count);
        File();
    }

    private void FillBest(Placing placing, List<Node> placed, int count)
    {
        using var queue = new NodeQueue(placing, Ranked(placing.Packs).GetEnumerator(), Running(placing));
        while (placed.Count < count && queue.Peek() is not null)
            placed.Add(queue.Take().Node);
    }

    private void FillGroups(Placing placing, List<Node> placed, int count)
    {
        var groups = new SpreadGroups(placing, [.. Ranked(placing.Packs)], Running(placing));
        while (placed.Count < count && groups.PlaceNext() is { } node)
            placed.Add(node.Node);
    }

    /// <summary>Returns the nodes that already run the service. The ranking skips them, so that they are tried last.
    /// With the strategy binpack, the ranking includes them, so the result is empty.</summary>
    private IEnumerable<Candidate> Running(Placing placing) =>
        placing.Packs ? []
            : placing.TakenNodes.Select(id => state.Nodes.GetValueOrDefault(id)).OfType<Node>().Select(CandidateOf);

    /// <summary>Returns all nodes that take replicas, best first.</summary>
    private IEnumerable<Candidate> Ranked(bool fullestFirst)
    {
        foreach (var rank in fullestFirst ? _ranking.Reverse() : _ranking)
            yield return CandidateOf(state.Nodes[rank.NodeId]);
    }

    private void Refile(Candidate candidate)
    {
        // The node may have more room than before. So forget which services found no node earlier, because this node
        // may take them now.
        _refusals.Clear();
        _moved.Add(candidate);
        File();
    }

    private void File()
    {
        foreach (var candidate in _moved)
            if (_ranking.Remove(candidate.Filed))
                _ranking.Add(candidate.Filed = candidate.Rank);
        _moved.Clear();
    }
}
