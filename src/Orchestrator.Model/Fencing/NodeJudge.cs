using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Fencing;

/// <summary>Decides which nodes answer, are silent or are down. The leader doubts itself first: a node gets more time
/// if its server has failed, or if other nodes still reach it.</summary>
/// <param name="nowMs">The leader's clock.</param>
/// <param name="silenceOf">Returns how long any node has been silent, by its id.</param>
public sealed class NodeJudge(ClusterState state, SilenceLimits limits, long nowMs, Func<string, Silence> silenceOf)
{
    /// <summary>An agent needs this time to notice a dead server, to skip another one, and to register.</summary>
    public const long SearchMs = 7000;

    // A machine that others reach may still have a hanging agent, so it is down in the end.
    private const int ReachedFactor = 3;

    /// <summary>Returns the new status of each node that has fallen silent, is down now, or is back.</summary>
    /// <param name="all">The nodes from which the leader expects signs of life.</param>
    public IReadOnlyList<NodeStatusChange> Changes(IEnumerable<NodeSigns> all)
    {
        var changes = all.Select(Judge).OfType<NodeStatusChange>().ToList();
        var down = changes.FindAll(change => change.Status == NodeStatus.NodeDown);
        var cutOff = state.Nodes.Values.Where(n => n.CutOff && !changes.Exists(c => c.NodeId == n.Id)).ToList();
        if (down.Count + cutOff.Count > 0 && MassLoss.IsOn(state, nowMs, silenceOf))
        {
            down.ForEach(change => change.CutOff = true);
            return changes;
        }
        // Most of the nodes that fell silent together are back, so the others have probably failed.
        return [.. changes, .. cutOff.Select(node => new NodeStatusChange { NodeId = node.Id, Status = node.Status })];
    }

    private NodeStatusChange? Judge(NodeSigns signs)
    {
        if (state.Nodes.GetValueOrDefault(signs.NodeId) is not { } node)
            return null;
        var silentMs = signs.Silence.Ms;
        if (signs.Silence.WasHeard && silentMs <= limits.SilentMs)
            return node.Answers() || !signs.HasSession ? null : Change(node, NodeStatus.NodeReady, 0);
        if (node.Status == NodeStatus.NodeDown || signs.IsRestarting)
            return null;
        if (silentMs > DownAfterMs(signs))
            return Change(node, NodeStatus.NodeDown, silentMs);
        return node.Answers() && !limits.IsOneStep && silentMs > SilentAfterMs(signs)
            ? Change(node, NodeStatus.NodeReady, silentMs) : null;
    }

    private static NodeStatusChange Change(Node node, NodeStatus status, long silentMs) => new()
    {
        NodeId = node.Id, Status = status, SilentMs = silentMs,
    };

    private static bool IsSearching(NodeSigns signs) => !signs.Silence.WasHeard || signs.HasLostServer;

    private long SilentAfterMs(NodeSigns signs) =>
        signs.Reach == Reach.Reached || (IsSearching(signs) && signs.Reach == Reach.Unknown)
            ? limits.SilentMs + SearchMs : limits.SilentMs;

    private long DownAfterMs(NodeSigns signs)
    {
        if (limits.IsOneStep)
            return IsSearching(signs) ? 2 * limits.DownMs : limits.DownMs;
        var usualMs = IsSearching(signs) ? limits.DownMs + SearchMs : limits.DownMs;
        return signs.Reach == Reach.Reached
            ? Math.Max(usualMs, Math.Min(ReachedFactor * limits.DownMs, FirstFencedMs(signs.NodeId))) : usualMs;
    }

    // A node without a server stops these replicas itself, so a longer wait would only prolong their outage.
    private long FirstFencedMs(string nodeId) => state.ReplicasOn(nodeId).All.Values
        .Where(replica => replica.IsLive() && replica.Spec.IsFenced())
        .Select(replica => StableIdentity.GoneAfterMs(replica.Spec)).DefaultIfEmpty(long.MaxValue).Min();
}
