using Orchestrator.Model;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Simulation.Commands;

/// <summary>Removes a node without --force. Its certificate is revoked, so the machine never returns.</summary>
internal sealed class RemoveNodeCommand(string nodeId) : VolumeCommand
{
    public override string Text => $"node rm {nodeId}";

    public override IEnumerable<Func<bool>> Run(CommandCall call)
    {
        var machine = call.Cluster.Machine(nodeId)!;
        if (call.State.Nodes.GetValueOrDefault(nodeId) is not { Status: NodeStatus.NodeDown } node)
            throw CommandCall.Refusal("the node is not down");
        if (NodeRemoval.Obstacle(call.State, node) is { } obstacle)
            throw CommandCall.Refusal(obstacle);
        yield return call.Propose(NodeRemoval.Operations(call.State, node, force: false));
        if (machine.IsOn || machine.IsLostForGood)
            yield break;
        machine.IsLostForGood = true;
        // A restored cluster does not know what a machine has before that one has returned.
        foreach (var volume in call.Cluster.Records.IsRestored ? [] : call.Cluster.Records.Volumes.ToList())
            call.Cluster.Checks.Deleted(machine, volume, machine.Pool.Usable(volume), "by orc node rm");
    }
}
