using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Moves a volume from a lost node to a node that has its files already. This is needed if a machine has
/// joined anew, and the cluster could not recognize it.</summary>
internal sealed class VolumeReturn(ClusterState state, VolumeProposals changes, VolumeStreams streams)
{
    /// <returns>False if the request is an ordinary move.</returns>
    public async Task<bool> TryAsync(
        MoveVolumeRequest request, TransferProgress progress, CancellationToken cancellation)
    {
        var (volume, to) = (VolumeLookup.Volume(state, request.Name), Lookup.Node(state, request.To));
        if (to.Status != NodeStatus.NodeReady || !InheritedVolumes.MayInherit(volume, to.Id)
            || volume.Copies.Where(copy => IsLost(copy, request.From, to)).ToList() is not [var lost])
            return false;
        var measure = new VolumeCall { Name = volume.Name, Verb = VolumeVerb.VolumeMeasure };
        var bytes = (await streams.AskAsync(to, measure, cancellation)).SizeBytes;
        if (bytes == 0)
            return false;
        // The node refuses files that are older than the last move or restore of the volume.
        if (volume.Copies.All(copy => copy.NodeId != to.Id))
            await streams.AskAsync(
                to, new() { Name = volume.Name, Verb = VolumeVerb.VolumeSettle, Arrival = lost.Arrival }, cancellation);
        await changes.ProposeAsync(
            [new() { InheritVolume = new() { Name = volume.Name, FromNodeId = lost.NodeId, NodeId = to.Id } }]);
        await progress.EndAsync($"is on {to.Hostname}, which had its files", new() { Bytes = bytes }, "", cancellation);
        return true;
    }

    // A node that is only down may come back with newer files, unless the target is the same machine.
    private bool IsLost(VolumeCopy copy, string from, Node to) => !copy.LeftBehind
        && VolumeLookup.NodeOf(state, copy) is { Status: not NodeStatus.NodeReady } node
        && (copy.RemovedNode.Length > 0 || node.Hostname == to.Hostname)
        && (from.Length == 0 || from == node.Id || from == node.Hostname);
}
