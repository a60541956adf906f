using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Simulation.Commands;

/// <summary>Removes a copy of a volume. <c>orc volume prune</c> does this for each copy without an obstacle.</summary>
internal sealed class RemoveCommand(string name, string nodeId, bool force) : VolumeCommand
{
    public override string Text => $"volume rm {name} --node '{nodeId}'{(force ? " --force" : "")}";

    public override IEnumerable<Func<bool>> Run(CommandCall call)
    {
        var (volume, copy, node) = VolumeLookup.Copy(call.State, name, nodeId);
        var isUp = node.Status == NodeStatus.NodeReady;
        var obstacle = call.Cluster.Rules.WhyNotDelete(call.State, volume, node.Id);
        if (!force && (!isUp || obstacle is not null))
            throw CommandCall.Refusal(obstacle?.ToString() ?? $"{node.Id} is down");
        if (copy.Held.Length > 0 || VolumeNames.Users(call.State, node.Id, name).Any()
            || (isUp && call.Reach(node.Id).Uses(name)))
            throw CommandCall.Refusal("it is used");
        var isWanted = call.State.Services.Values.Any(service =>
            !service.Removing && VolumeNames.Pinning(service.Stack, service.Spec, 1).Contains(name));
        if (force || (!isWanted && !copy.LeftBehind))
            call.Cluster.Records.Confirm(name, [], "");
        if (isUp)
            call.Reach(node.Id).Pool.SetAside(name);
        var leavesFiles = !isUp && !(copy.LeftBehind && copy.RemovedNode.Length > 0);
        yield return call.Propose(new Operation
        {
            ForgetVolume = new ForgetVolume { Name = name, NodeId = node.Id, Force = force, LeavesFiles = leavesFiles },
        });
    }
}
