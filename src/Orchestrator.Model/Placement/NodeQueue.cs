namespace Orchestrator.Model.Placement;

/// <summary>The nodes that may take the next replica of one service, best first. Most come from a ranking, which is
/// read only as far as needed. With the strategy spread, nodes that already run the service come after all others. With
/// binpack, they are ranked like the others. Nodes on which replicas failed to start lately, and those with a
/// <see cref="Drawback"/>, are ranked when the others are used up.</summary>
/// <param name="placing">The rules of the service that is being placed.</param>
/// <param name="ranking">All possible nodes, in the order of the service's strategy.</param>
/// <param name="running">The nodes that already run the service. They are read when the others are used up.</param>
internal sealed class NodeQueue(Placing placing, IEnumerator<Candidate> ranking, IEnumerable<Candidate> running) : IDisposable
{
    private readonly PriorityQueue<Candidate, Rank> _again = new();
    private IEnumerable<Candidate>? _running = running;
    private readonly List<Candidate> _postponed = [];
    private Candidate? _fresh;
    private bool _isFresh;

    /// <summary>Returns the best node, or null if no node can take another replica.</summary>
    public (Candidate Node, Rank Rank)? Peek()
    {
        if (placing.SharesRoom)
            DropRefused();
        _fresh ??= NextFresh();
        if (_fresh is null)
            EnqueueRunning();
        var hasAgain = _again.TryPeek(out var again, out var rank);
        _isFresh = _fresh is not null && !(hasAgain && rank.CompareTo(placing.RankOf(_fresh)) < 0);
        if (_isFresh)
            return (_fresh!, placing.RankOf(_fresh!));
        return hasAgain ? (again!, rank) : null;
    }

    /// <summary>Places a replica on the node that <see cref="Peek"/> returned. The node stays in the queue if it has
    /// room for another one.</summary>
    public Candidate Take()
    {
        var taken = _isFresh ? _fresh! : _again.Dequeue();
        if (_isFresh)
            _fresh = null;
        placing.PlaceOn(taken);
        if (placing.Refusal(taken) is null)
            _again.Enqueue(taken, placing.RankOf(taken));
        return taken;
    }

    public void Dispose() => ranking.Dispose();

    // Removes nodes that have become too full for the service, because other replicas were placed there meanwhile.
    private void DropRefused()
    {
        if (_fresh is not null && placing.Refusal(_fresh) is not null)
            _fresh = null;
        while (_again.TryPeek(out var next, out _) && placing.Refusal(next) is not null)
            _again.Dequeue();
    }

    private Candidate? NextFresh()
    {
        while (ranking.MoveNext())
            if ((placing.Packs || !placing.IsTaken(ranking.Current.Node.Id))
                && placing.Refusal(ranking.Current) is null)
            {
                if (!placing.Fails(ranking.Current) && placing.DrawbackOf(ranking.Current) == default)
                    return ranking.Current;
                _postponed.Add(ranking.Current);
            }
        return null;
    }

    private void EnqueueRunning()
    {
        if (_running is null)
            return;
        var queued = _again.UnorderedItems.Select(i => i.Element).ToHashSet();
        foreach (var candidate in _running.Concat(_postponed).Distinct())
            if (!queued.Contains(candidate) && placing.Refusal(candidate) is null)
                _again.Enqueue(candidate, placing.RankOf(candidate));
        _running = null;
    }
}
