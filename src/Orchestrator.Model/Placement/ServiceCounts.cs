using System.Runtime.InteropServices;

namespace Orchestrator.Model.Placement;

/// <summary>The number of replicas of one service on each node, with those that the scheduler has just
/// placed.</summary>
internal sealed class ServiceCounts
{
    private readonly Dictionary<string, Count> _byNode = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _outgoing;

    /// <param name="outgoing">The replicas that a start-first update is about to replace.</param>
    public ServiceCounts(IEnumerable<Replica> replicas, IEnumerable<Replica> outgoing)
    {
        _outgoing = outgoing.CountBy(replica => replica.NodeId).ToDictionary();
        foreach (var replica in replicas)
            if (replica.IsLive() && replica.IsPlaced())
                Add(replica.NodeId, replica.Desired == DesiredState.DesiredRunning);
    }

    /// <summary>The nodes with replicas that are not stopping.</summary>
    public IEnumerable<string> Nodes => _byNode.Where(c => c.Value.Staying > 0).Select(c => c.Key);

    public bool IsEmpty => _byNode.Count == 0;

    /// <summary>The number of replicas on the node, without those that are stopping.</summary>
    public int Staying(string nodeId) => _byNode.GetValueOrDefault(nodeId).Staying;

    /// <summary>An outgoing replica counts half, because its successors would otherwise gather on one node.</summary>
    public int Weight(string nodeId) => Math.Max(0, (2 * Staying(nodeId)) - _outgoing.GetValueOrDefault(nodeId));

    /// <summary>The number of replicas on the node that have not ended.</summary>
    public int Live(string nodeId) => _byNode.GetValueOrDefault(nodeId).Live;

    public void Add(string nodeId, bool stays = true)
    {
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(_byNode, nodeId, out _);
        count.Live++;
        count.Staying += stays ? 1 : 0;
    }

    public void Remove(string nodeId, bool stays)
    {
        var count = _byNode.GetValueOrDefault(nodeId);
        if (count.Live > 1)
            _byNode[nodeId] = new(count.Live - 1, count.Staying - (stays ? 1 : 0));
        else
            _byNode.Remove(nodeId);
    }

    private record struct Count(int Live, int Staying);
}
