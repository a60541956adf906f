using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>The load of a node.</summary>
/// <param name="Node">The node.</param>
/// <param name="Reserved">The reserved share of its CPUs plus the reserved share of its memory, in millionths.</param>
/// <param name="Live">The number of replicas on it that have not ended.</param>
internal sealed record NodeLoad(Node Node, long Reserved, int Live)
{
    private const long Unit = 1_000_000, LeastReserved = Unit / 10;

    public static NodeLoad Of(ClusterState state, Node node)
    {
        var held = state.ReplicasOn(node.Id);
        return new(node, Share(node, held.ReservedNanoCpus, held.ReservedMemoryBytes), held.Live);
    }

    /// <summary>Returns whether this node is clearly fuller than a node with the given load. Its reserved share must be
    /// higher by 10 percentage points, or it must have a tenth more replicas, and at least two more. A smaller
    /// difference is not worth a move.</summary>
    public bool IsFullerThan(long reserved, int live) => Reserved - reserved >= LeastReserved || Live - live >= Math.Max(2, Live / 10);

    /// <summary>Returns whether it is worth it to move the replica to the other node. Afterwards, both nodes must be
    /// emptier than this one is now. A replica without reservations is moved only to even out the number of
    /// replicas.</summary>
    public bool GainsFrom(Replica replica, NodeLoad to)
    {
        var (cpus, memory) = (replica.Spec.Reservations?.NanoCpus ?? 0, replica.Spec.Reservations?.MemoryBytes ?? 0);
        var more = Live - to.Live >= Math.Max(2, Live / 10);
        if (cpus == 0 && memory == 0)
            return more;
        var (here, there) = (Share(Node, cpus, memory), Share(to.Node, cpus, memory));
        return here > 0 && to.Reserved + there < Reserved && (more || (Reserved - to.Reserved >= LeastReserved && to.Reserved + there <= Reserved - here));
    }

    private static long Share(Node node, long nanoCpus, long memoryBytes) =>
        Share(nanoCpus, node.Description?.NanoCpus ?? 0) + Share(memoryBytes, node.Description?.MemoryBytes ?? 0);

    private static long Share(long part, long whole) => whole <= 0 ? 0 : (long)((Int128)part * Unit / whole);
}
