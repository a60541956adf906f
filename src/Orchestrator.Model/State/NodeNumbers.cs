namespace Orchestrator.Model.State;

/// <summary>Gives each node a number. Agents derive addresses, packet marks and routing tables from it. The README of
/// Engine/Networks lists all of these values.</summary>
internal static class NodeNumbers
{
    /// <summary>In a /16, the node's number is the third byte of its addresses. The first 16 of these values are for
    /// virtual IPs, so no node gets them.</summary>
    private const int First = 16;

    /// <summary>Agents of the first release cannot handle numbers above this one.</summary>
    private const int LastOfFirstRelease = 255;

    private const int Last = 8191;

    /// <summary>Returns the number of the slot that each global service has on this node.</summary>
    public static int SlotOf(Node node) => node.Number - First + 1;

    /// <summary>Returns whether the cluster has node numbers above 255. In a /16 network, the third byte of an address
    /// is the node's number, so such nodes have no fixed range there. Therefore nodes get ranges only where they run
    /// containers.</summary>
    public static bool AreMany(IEnumerable<Node> nodes) => nodes.Any(n => n.Number > LastOfFirstRelease);

    /// <summary>Returns whether nodes may get numbers above 255. Some nodes then have no addresses in a network. Agents
    /// of the first release support neither of the two, so no node may run that release.</summary>
    public static bool MayBeMany(Draft draft) =>
        draft.Level >= FormatLevel.Second && draft.Nodes.All(n => n.Description.TakesChanges);

    /// <summary>
    /// Returns the number that the node had before the cluster was restored from a backup, if it is free. Otherwise
    /// returns the lowest free number, or a refusal if all are taken.
    /// </summary>
    public static (int Number, Refusal? Refusal) Choose(Draft draft, PutNode put)
    {
        var taken = draft.Nodes.Select(n => n.Number).ToHashSet();
        if (draft.Level >= FormatLevel.Second && put.EarlierNumber is >= First and <= LastOfFirstRelease
            && !taken.Contains(put.EarlierNumber))
            return (put.EarlierNumber, null);
        for (var number = First; number <= Last; number++)
            if (!taken.Contains(number))
                return (number, number > LastOfFirstRelease ? ObstacleToMany(draft, put) : null);
        return (0, Refuse.Exhausted(
            $"node {put.Hostname}: all {Last - First + 1} node numbers are taken; remove a node that is gone"));
    }

    /// <summary>Returns the reason why the agent may not join: it is of the first release, and the cluster has more
    /// nodes than it can handle.</summary>
    public static Refusal? ObstacleTo(Draft draft, PutNode put) =>
        draft.Level >= FormatLevel.Second && put.Description?.TakesChanges != true && AreMany(draft.Nodes)
            ? TooOld(put, put.Hostname) : null;

    private static Refusal? ObstacleToMany(Draft draft, PutNode put)
    {
        if (draft.Level < FormatLevel.Second)
            return Refuse.Exhausted(
                $"node {put.Hostname}: all {LastOfFirstRelease - First + 1} node blocks are taken; "
                + "remove a node that is gone");
        if (put.Description?.TakesChanges != true)
            return TooOld(put, put.Hostname);
        return draft.Nodes.FirstOrDefault(n => !n.Description.TakesChanges) is { } old
            ? TooOld(put, old.Hostname) : null;
    }

    private static Refusal TooOld(PutNode put, string hostname) => Refuse.Exhausted(
        $"node {put.Hostname}: the cluster has {LastOfFirstRelease - First + 1} nodes, and the agent of {hostname} is "
        + "of an earlier release, which does not support more; upgrade that agent first");
}
