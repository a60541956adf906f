using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Restoring;

/// <summary>The workers of a backup that have not returned to the restored cluster.</summary>
public static class LostMachines
{
    public static List<Node> Of(ClusterState state) =>
        [.. state.Nodes.Values.Where(node => node.RestoreId != (state.Cluster?.RestoreId ?? ""))];

    public static Operation MarkDown(Node node) =>
        new Operation { SetNodeStatus = new NodeStatusChange { NodeId = node.Id, Status = NodeStatus.NodeDown } };

    /// <summary>Returns the operations that remove a worker and revoke its certificate. The records of its data stay.
    /// </summary>
    public static IReadOnlyList<Operation> Remove(ClusterState state, Node node)
    {
        var operations = NodeRemoval.Operations(state, node, force: true);
        operations[^1].RemoveNode.Revoke = true;
        return [MarkDown(node), .. operations];
    }
}
