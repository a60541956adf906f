using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Standbys;

/// <summary>The leader's knowledge about copies. It is not in the state, because it changes all the time.</summary>
/// <param name="Reports">The newest reports of the connected nodes, by node id.</param>
/// <param name="ClusterMs">The cluster's time, which nobody can set.</param>
/// <param name="SilenceOf">Returns how long a node has been silent.</param>
public sealed record StandbyFacts(
    IReadOnlyDictionary<string, StandbyReport> Reports, long ClusterMs, Func<string, Silence> SilenceOf)
{
    public PooledVolume? On(string nodeId, string volume) =>
        Reports.GetValueOrDefault(nodeId)?.Volumes.FirstOrDefault(pooled => pooled.Name == volume);

    public IEnumerable<PooledVolume> On(string nodeId, StandbyGroup group) =>
        group.Volumes.Select(volume => On(nodeId, volume.Name)).OfType<PooledVolume>();

    /// <summary>Returns the node's copy if it shows all volumes of the group at one moment of their epochs.</summary>
    public PooledVolume? CopyOn(string nodeId, StandbyGroup group)
    {
        var copies = On(nodeId, group).ToList();
        return group.HasEpochs && copies.Select(c => c.Epoch).SequenceEqual(group.Copies.Select(c => c.Standby.Epoch))
            && copies.TrueForAll(copy => copy.Snapshot == copies[0].Snapshot) ? copies.MinBy(c => c.FreshMs) : null;
    }

    /// <summary>Returns the connected nodes that have a copy from which the group can continue, the newest first.
    /// </summary>
    public IEnumerable<(Node Node, PooledVolume Copy)> Holders(StandbyGroup group) =>
        from node in @group.State.Nodes.Values
        let copy = node.Id == @group.OwnerId ? null : CopyOn(node.Id, @group)
        where copy is not null && node.Status == NodeStatus.NodeReady
        orderby copy.FreshMs descending
        select (node, copy);

    public string? ProblemOn(string nodeId, StandbyGroup group) =>
        On(nodeId, group).Select(pooled => pooled.Problem).FirstOrDefault(problem => problem.Length > 0);

    public long LagMs(PooledVolume copy) => Math.Max(0, ClusterMs - copy.FreshMs);

    /// <summary>Returns the longest time whose writes the copy can lack. A silent owner may only be cut off, and its
    /// replicas then write until their leases end.</summary>
    public long LossMs(StandbyGroup group, PooledVolume copy)
    {
        var leaseMs = group.Specs.Any() && group.Specs.All(spec => spec.IsFenced())
            ? group.Specs.Max(StableIdentity.LeaseMs) : long.MaxValue;
        var quietMs = group.Record.Silence is { ExtendedMs: > 0 and var extendedMs }
            ? Math.Min(SilentMs(group), ClusterMs - extendedMs) : SilentMs(group);
        return Math.Max(0, LagMs(copy) - Math.Max(0, quietMs - leaseMs));
    }

    // A leader counts all silences anew after its election, and after a pause of its own.
    private long SilentMs(StandbyGroup group) => SilenceOf(group.OwnerId) is var own && !own.WasHeard
        && group.Record.Silence is { } recorded && recorded.NodeRevision == group.Owner?.Revision
            ? Math.Max(own.Ms, ClusterMs - recorded.ClusterMs) : own.Ms;

    /// <summary>Returns the standby's snapshot if it has all writes from before the cluster's time, or null.</summary>
    public string? FindSnapshot(StandbyGroup group, long sinceMs) =>
        CopyOn(group.Record.NodeId, group) is { } copy && copy.FreshMs >= sinceMs ? copy.Snapshot : null;
}
