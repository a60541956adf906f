using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>The volume and the node for the data of a backup.</summary>
/// <param name="Volume">The volume's name on the nodes.</param>
/// <param name="Node">The node that gets the data.</param>
/// <param name="Replaces">The node whose copy is replaced, or null if there is none.</param>
internal sealed record RestorePlace(string Volume, Node Node, Node? Replaces)
{
    public bool IsPath => DataPaths.IsPath(Volume);

    /// <summary>True for a block device or a file server. No start of a replica completes their switch.</summary>
    public bool IsReached { get; private init; }

    /// <summary>True if all nodes reach the files, so that the state has no record to switch.</summary>
    public bool IsShared { get; private init; }

    /// <summary>True if the new files arrive among the present ones, where containers could tamper with them.</summary>
    public bool ArrivesInside => IsPath || IsReached;

    public static RestorePlace For(ClusterState state, string volume, Node node, Node? replaces)
    {
        var isShared = SharedData.IsSeenBy(state, volume, (replaces ?? node).Id);
        if (isShared)
            Drills.Refuse(state, "does not replace files that production shares");
        return new RestorePlace(volume, node, replaces)
        {
            IsShared = isShared,
            IsReached = isShared || (!DataPaths.IsPath(volume) && SharedData.FindMount(state, volume) is not null),
        };
    }

    /// <summary>Chooses the node for the data of a backup. The name may be VOLUME@NODE, as that of a schedule.
    /// </summary>
    public static RestorePlace Of(ClusterState state, SnapshotVolumeRequest request)
    {
        var (name, at) = (request.Name, request.Name.LastIndexOf('@'));
        return at > 0 && VolumeLookup.Find(state, name) is null && VolumeLookup.Find(state, name[..at]) is not null
            ? Of(state, name[..at], name[(at + 1)..], request.Node) : Of(state, name, "", request.Node);
    }

    /// <param name="from">Names the node of the copy if the volume has several, and may be empty.</param>
    /// <param name="to">Names the node that gets the data. If it is empty, that is the node of the copy.</param>
    public static RestorePlace Of(ClusterState state, string name, string from, string to)
    {
        var (volume, node, replaces) = VolumeLookup.FindShared(state, name, from) is { } shared
            ? new RestorePlace(shared.Volume.Name, shared.Node, shared.Node) : OfRecord(state, name, from, to);
        return For(state, volume, node, replaces);
    }

    private static RestorePlace OfRecord(ClusterState state, string name, string from, string to)
    {
        var volume = VolumeLookup.Find(state, name);
        if (to.Length == 0 && state.Nodes.Values.Any(n => n.Hostname == from && n.Status == NodeStatus.NodeReady))
            to = from;
        if (to.Length == 0)
            return volume is null ? throw Refusals.Precondition(
                $"the cluster has no volume '{name}' yet; say on which node to create it, with --node NODE")
                : InPlace(VolumeLookup.Copy(state, name, from));
        var node = Ready(Lookup.Node(state, to));
        return volume is null ? new(VolumeLookup.NameOf(name), node, null)
            : new(volume.Name, node, ReplacedBy(state, volume, from, node));
    }

    /// <summary>Returns the rest of a sentence whose subject is the first volume.</summary>
    public static string Describe(Node node, IReadOnlyList<string> volumes) => $"is on {node.Hostname}"
        + (volumes.Count == 1 ? "" : $", together with {string.Join(", ", volumes.Skip(1))}");

    /// <summary>Returns the operation that makes the received files the volume, and ends its hold.</summary>
    public Operation Switch(string arrival) =>
        IsShared ? new Operation { ReleaseVolume = new ReleaseVolume { Name = Volume } }
        : Replaces is { } old && old.Id != Node.Id ? new Operation
        {
            ReleaseVolume = new ReleaseVolume { Name = Volume, NodeId = old.Id, MovedTo = Node.Id, Arrival = arrival },
        }
        : new Operation { PutVolume = new PutVolume { Name = Volume, NodeId = Node.Id, Arrival = arrival } };

    /// <summary>
    /// Returns the node whose copy of the volume is replaced when the backup is restored on the given node. This is the
    /// given node, or another one that is not reachable. Returns null if nothing uses a copy.
    /// </summary>
    private static Node? ReplacedBy(ClusterState state, Volume volume, string from, Node node)
    {
        var copies = volume.Copies.Where(c => !c.LeftBehind).ToList();
        var lost = copies.Select(c => VolumeLookup.NodeOf(state, c)).Where(n => n.Status != NodeStatus.NodeReady)
            .ToList();
        var named = lost.Find(each => from.Length > 0 && (each.Hostname == from || each.Id == from));
        if (copies.Exists(c => c.NodeId == node.Id))
            return named is null ? node : throw Refusals.Precondition(
                $"node {node.Hostname} has another copy of volume {volume.Name}; choose a node without one");
        if ((named ?? (lost is [var only] ? only : null)) is { } replaced)
            return replaced;
        if (lost.Count > 1 && copies.Exists(c => c.Users.Count > 0))
            throw Refusals.Precondition(
                $"volume {volume.Name} has lost several copies; write "
                + string.Join(" or ", lost.Select(each => $"{volume.Name}@{each.Hostname}")));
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
