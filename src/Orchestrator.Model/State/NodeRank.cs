using Orchestrator.Model.Specs;

namespace Orchestrator.Model.State;

/// <summary>Orders the nodes that may take replicas: the most free resources first, then the fewest replicas, then by
/// id.</summary>
/// <param name="FreeShare">The free part of the CPUs plus the free part of the memory, each in thousandths. The
/// memory is what the sizes leave after one more small replica, so that a large empty node comes before a small one.
/// </param>
/// <param name="Live">The number of replicas on the node that have not ended.</param>
/// <param name="NodeId">The node.</param>
internal readonly record struct NodeRank(long FreeShare, int Live, string NodeId) : IComparable<NodeRank>
{
    /// <summary>Returns the rank of a node, or null if the node takes no replicas, because it is drained or not
    /// ready.</summary>
    public static NodeRank? Of(Node? node, NodeReplicas held) =>
        node is not null && !node.IsDraining() && node.Answers()
            ? Of(node, Free(node.Description?.NanoCpus, held.ReservedNanoCpus),
                Free(node.Description?.MemoryBytes, held.SizeBytes), held.Live)
            : null;

    /// <param name="spareBytes">The memory that the sizes leave. It is negative if they exceed it.</param>
    public static NodeRank Of(Node node, long freeNanoCpus, long spareBytes, int live) =>
        new NodeRank(Share(node, freeNanoCpus, spareBytes - Sizes.AssumedBytes), live, node.Id);

    public static long Share(Node node, long freeNanoCpus, long freeMemoryBytes) =>
        Share(Math.Max(0, freeNanoCpus), node.Description?.NanoCpus ?? 0)
        + Share(freeMemoryBytes, node.Description?.MemoryBytes ?? 0);

    public int CompareTo(NodeRank other)
    {
        if (FreeShare != other.FreeShare)
            return other.FreeShare.CompareTo(FreeShare);
        return Live != other.Live ? Live.CompareTo(other.Live) : string.CompareOrdinal(NodeId, other.NodeId);
    }

    private static long Free(long? total, long reserved) => (total ?? 0) - reserved;

    private static long Share(long free, long total)
    {
        if (total <= 0)
            return 0;
        return Math.Abs(free) <= long.MaxValue / 1000 ? free * 1000 / total : (long)((Int128)free * 1000 / total);
    }
}
