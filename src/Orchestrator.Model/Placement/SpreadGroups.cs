namespace Orchestrator.Model.Placement;

/// <summary>Groups the nodes by a service's preferences, such as "spread over node.labels.zone". The next replica goes
/// to the group with the fewest replicas. In this group, the inner group with the fewest is chosen, and then the best
/// node.</summary>
internal sealed class SpreadGroups
{
    private readonly List<Group> _groups = [];
    private readonly SpreadCounts _counts;

    public SpreadGroups(Placing placing, IReadOnlyList<Candidate> ranking, IEnumerable<Candidate> running)
    {
        _counts = new(placing, ranking);
        var runningByPath = running.GroupBy(c => _counts.PathsOf(c)[^1], StringComparer.Ordinal).ToDictionary(g => g.Key, g => g.ToList(), StringComparer.Ordinal);
        foreach (var alike in ranking.GroupBy(c => _counts.PathsOf(c)[^1], StringComparer.Ordinal))
            _groups.Add(new(_counts.PathsOf(alike.First()), new(placing, alike.GetEnumerator(), runningByPath.GetValueOrDefault(alike.Key, []))));
    }

    /// <summary>Places one replica, and returns its node, or null if no group has a node for it.</summary>
    public Candidate? PlaceNext()
    {
        Group? best = null;
        foreach (var group in _groups)
            if (group.Queue.Peek() is not null && (best is null || Compare(group, best) < 0))
                best = group;
        if (best is null)
            return null;
        _counts.Add(best.Paths, 1);
        return best.Queue.Take();
    }

    // Groups on whose nodes replicas fail to start come last. Otherwise such a group would always have the fewest
    // replicas, and would get all of them.
    private int Compare(Group a, Group b)
    {
        var (first, second) = (a.Queue.Peek()!.Value.Rank, b.Queue.Peek()!.Value.Rank);
        if (first.Fails != second.Fails)
            return first.Fails.CompareTo(second.Fails);
        return _counts.Compare(a.Paths, b.Paths) is var groups and not 0 ? groups : first.CompareTo(second);
    }

    private sealed record Group(string[] Paths, NodeQueue Queue);
}
