using Orchestrator.Model.State;

namespace Orchestrator.Model.Fencing;

/// <summary>Detects that many nodes fell silent together. They are probably cut off rather than dead, so their replicas
/// still run. Starting all of them elsewhere at once would overload the other nodes.</summary>
public static class MassLoss
{
    private const int NodesMin = 3, ShareMin = 3;

    // A node counts as silent after this time, which is shorter than the time after which the leader marks it as down.
    // So when the first of many nodes is marked, the others already count as silent.
    private const long SuspectMs = 2000;
    private const long TogetherMs = 60_000;

    /// <summary>Returns whether at least three nodes, and more than a third of all, are silent. Nodes that went down
    /// alone more than a minute ago are not counted at all.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="nowMs">The leader's clock.</param>
    /// <param name="silenceOf">Returns how long a node has been silent, by the id of the node.</param>
    public static bool IsOn(ClusterState state, long nowMs, Func<string, Silence> silenceOf)
    {
        var counted = state.Nodes.Values.Where(n => n.Status != NodeStatus.NodeDown || n.CutOff || nowMs - n.StatusSinceMs <= TogetherMs).ToList();
        var silent = counted.Count(n => IsSilent(n, silenceOf(n.Id)));
        return AreMany(silent, counted.Count);
    }

    public static bool AreMany(int silent, int all) => silent >= NodesMin && silent * ShareMin > all;

    // After a change of the leader, the new leader has not heard from any node yet. So a node that is marked as down
    // counts as silent until the new leader hears from it.
    private static bool IsSilent(Node node, Silence silence) => silence.Ms > SuspectMs || (node.Status == NodeStatus.NodeDown && !silence.WasHeard);
}
