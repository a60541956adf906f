using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>The replicas of one slot, such as web.1, during a reconciliation. The oldest comes first. A replica whose
/// node is lost is treated as ended.</summary>
internal sealed class SlotView
{
    private readonly Round _round;

    public SlotView(Round round, int number, IEnumerable<Replica> replicas)
    {
        _round = round;
        Number = number;
        foreach (var replica in replicas)
            ListOf(replica).Add(replica);
        foreach (var lost in Ended.Where(r => r.IsLive()))
            round.Orphan(lost);
    }

    public int Number { get; }

    public List<Replica> Ended { get; } = [];

    /// <summary>Replicas that were asked to stop, and have not ended.</summary>
    public List<Replica> Going { get; } = [];

    /// <summary>Replicas that should run, and have not ended.</summary>
    public List<Replica> Up { get; } = [];

    /// <summary>All replicas of the three lists, oldest first.</summary>
    public IEnumerable<Replica> All => Ended.Concat(Going).Concat(Up).OrderBy(replica => replica.CreatedRevision);

    /// <summary>The replica that this reconciliation has created for the slot.</summary>
    public Replica? Successor { get; set; }

    /// <summary>True if the slot has a healthy replica, or has done its work. A replica that is healthy but not ready
    /// for traffic is enough.</summary>
    public bool IsGood { get; set; }

    /// <summary>Asks the replica to stop. A replica without a node is removed at once.</summary>
    public void Shut(Replica replica, Explanation? why = null)
    {
        _round.Shut(replica, why);
        Up.Remove(replica);
        if (replica.IsPlaced())
            Going.Add(replica);
        else
            _round.Remove(replica);
    }

    /// <summary>Moves some replicas into a view of their own.</summary>
    public SlotView SplitOff(Predicate<Replica> isMeant)
    {
        var part = new SlotView(_round, Number, [.. Ended.Concat(Going).Concat(Up).Where(isMeant.Invoke)]);
        Ended.RemoveAll(isMeant);
        Going.RemoveAll(isMeant);
        Up.RemoveAll(isMeant);
        return part;
    }

    public void RemoveEnded(int keep)
    {
        // Removes all but the last replica that ended without an image, because one is enough to explain the problem.
        // Otherwise there would be no room for the records of replicas that ran.
        foreach (var repeated in Ended.Where(r => r.LacksImage()).SkipLast(1).ToList())
        {
            _round.Remove(repeated);
            Ended.Remove(repeated);
        }
        foreach (var old in Ended.SkipLast(keep))
            _round.Remove(old);
        Ended.RemoveRange(0, Math.Max(0, Ended.Count - keep));
    }

    private List<Replica> ListOf(Replica replica)
    {
        if (!replica.IsLive() || NodeRules.IsLost(replica, _round.State.Nodes.GetValueOrDefault(replica.NodeId)))
            return Ended;
        return replica.Desired == DesiredState.DesiredShutdown ? Going : Up;
    }
}
