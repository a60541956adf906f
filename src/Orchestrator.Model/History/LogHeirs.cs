using Orchestrator.Model.State;

namespace Orchestrator.Model.History;

/// <summary>Decides which drained nodes hand their logs over, and who gets them.</summary>
public static class LogHeirs
{
    public static IEnumerable<Node> FindLeaving(ClusterState state) =>
        state.Nodes.Values.Where(node => node.Availability == Availability.Drain && node.Answers());

    /// <summary>Returns the node with the most free disk, or null if no node stays. An earlier heir is kept, because
    /// it needs only what has changed.</summary>
    public static Node? Choose(ClusterState state, string? earlierId, Func<Node, long> freeBytes) =>
        state.Nodes.Values.Where(node => node.Availability != Availability.Drain && node.Answers())
            .OrderByDescending(node => (node.Id == earlierId, node.Availability == Availability.Active))
            .ThenByDescending(freeBytes).ThenBy(node => node.Id, StringComparer.Ordinal).FirstOrDefault();

    public static bool IsEmpty(ClusterState state, Node node) =>
        !state.ReplicasOn(node.Id).All.Values.Any(replica => replica.IsLive());
}
