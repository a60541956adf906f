using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>The way of one volume from a node to another one.</summary>
internal sealed record VolumeMove(Volume Volume, VolumeCopy Copy, Node From, Node To)
{
    /// <exception cref="Grpc.Core.RpcException">The volume cannot go this way.</exception>
    public static VolumeMove Plan(ClusterState state, string name, Node from, Node to)
    {
        var (volume, copy, _) = VolumeLookup.Copy(state, name, from.Id);
        if (SharedData.IsSeenBy(state, volume.Name, from.Id))
            throw Refusals.Precondition($"all nodes reach the files of {volume.Name}, so there is nothing to move");
        if (copy.Kind == PathKind.PathDevice)
            throw Refusals.Precondition($"volume {volume.Name} is on a block device, which cannot move; if "
                + $"{to.Hostname} shares that device, add x-orc-shared to the mount");
        if (volume.On(to.Id) is { LeftBehind: false } other && !volume.IsStale(other))
            throw Refusals.Precondition($"volume {volume.Name} has other files on {to.Hostname}; if no service needs "
                + $"them, run `orc volume rm --force {volume.Name} --node {to.Hostname}`");
        if (to is not { Status: NodeStatus.NodeReady, Availability: Availability.Active })
            throw Refusals.Precondition(
                $"node {to.Hostname} is {(to.Status == NodeStatus.NodeReady ? "drained" : "down")}: "
                + "no replica could run there with the volume");
        if (DataRules.WhyNotStart(state, volume, copy) is { NeedsDecision: true } doubt)
            throw Refusals.Precondition(doubt.ToString());
        PathTransfers.Check(state, volume.Name, from, to);
        return new VolumeMove(volume, copy, from, to);
    }

    /// <summary>Fails if the files cannot be read, because their node is away.</summary>
    public void CheckSource(ClusterState state)
    {
        if (From.Status != NodeStatus.NodeReady)
            throw Refusals.Precondition(
                $"volume {Volume.Name} cannot be moved, because its node {From.Hostname} is down; wait for the node, "
                + $"or restore a backup with {RestoreAdvice.For(state, Volume, Copy, To.Hostname)}");
    }
}
