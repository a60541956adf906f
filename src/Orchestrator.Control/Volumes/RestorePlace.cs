using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>The volume and the node for the data of a backup.</summary>
/// <param name="Volume">The volume's name on the nodes.</param>
/// <param name="Node">The node that gets the data.</param>
/// <param name="Replaces">The node whose copy is replaced, or null if there is none.</param>
internal sealed record RestorePlace(string Volume, Node Node, Node? Replaces)
{
    /// <summary>Chooses the node for the data of a backup.</summary>
    public static RestorePlace Of(ClusterState state, SnapshotVolumeRequest request)
    {
        var volume = VolumeLookup.Find(state, request.Name);
        if (request.Node.Length == 0)
            return volume is null ? throw Refusals.Precondition(
                $"the cluster has no volume '{request.Name}' yet; say on which node to create it, with --node NODE")
                : InPlace(VolumeLookup.Copy(state, request.Name, ""));
        var node = Ready(Lookup.Node(state, request.Node));
        return volume is null ? new(VolumeLookup.NameOf(request.Name), node, null)
            : new(volume.Name, node, ReplacedBy(state, volume, node));
    }

    /// <summary>
    /// Returns the node whose copy of the volume is replaced when the backup is restored on the given node. This is the
    /// given node, or another one that is not reachable. Returns null if nothing uses a copy.
    /// </summary>
    private static Node? ReplacedBy(ClusterState state, Volume volume, Node node)
    {
        var copies = volume.Copies.Where(c => !c.LeftBehind).ToList();
        if (copies.Exists(c => c.NodeId == node.Id))
            return node;
        if (copies.Select(c => VolumeLookup.NodeOf(state, c)).Where(n => n.Status != NodeStatus.NodeReady).ToList() is [var lost])
            return lost;
        if (copies.TrueForAll(c => c.Users.Count == 0))
            return null;
        var (_, _, holder) = VolumeLookup.Copy(state, volume.Name, "");
        throw Refusals.Precondition(
            $"volume {volume.Name} is on {holder.Hostname} and can be restored only there; to have it on "
            + $"{node.Hostname}, use `orc volume move` afterwards");
    }

    private static RestorePlace InPlace((Volume Volume, VolumeCopy Copy, Node Node) found) => found.Node.Status == NodeStatus.NodeReady
        ? new(found.Volume.Name, found.Node, found.Node)
        : throw Refusals.Precondition($"volume {found.Volume.Name} is on {found.Node.Hostname}, which {(found.Copy.RemovedNode.Length > 0 ? "was removed from the cluster" : "is down")}: --node NODE restores it elsewhere, and its replicas follow");

    private static Node Ready(Node node) => node.Status == NodeStatus.NodeReady ? node : throw Refusals.Precondition($"node {node.Hostname} is down");
}
