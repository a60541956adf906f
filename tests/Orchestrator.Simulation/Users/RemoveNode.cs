using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

internal sealed class RemoveNode(string nodeId) : UserAction
{
    public static UserAction? Choose(SimulatedCluster cluster, ClusterState seen) =>
        cluster.Dice.Of(seen.Nodes.Values, n => n.Status == NodeStatus.NodeDown) is { } node ? new RemoveNode(node.Id) : null;

    public override string Text => $"remove node {nodeId}";

    public override string Subject => $"record of {nodeId}";

    // A machine that registers again becomes a new node, so earlier requests for the old node no longer count.
    public override bool Replaces(UserAction other) => other.Subject.EndsWith($" of {nodeId}", StringComparison.Ordinal);

    // The API also refuses to remove a live node, because its agent would register again.
    public override Operation? ToOperation(ClusterState state) =>
        state.Nodes.GetValueOrDefault(nodeId) is { Status: not NodeStatus.NodeReady } ? new() { RemoveNode = new() { NodeId = nodeId } } : null;

    public override bool IsDone(ClusterState state) => true;
}
