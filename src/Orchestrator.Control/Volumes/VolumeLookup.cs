using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>
/// Finds the copy of a volume by the name that a user gives. If there is none, the message lists the accepted names.
/// </summary>
internal static class VolumeLookup
{
    /// <summary>Finds a volume by "shop_data", "shop/data" or the path of a bind mount, or returns null.</summary>
    public static Volume? Find(ClusterState state, string name) =>
        state.Volumes.GetValueOrDefault(NameOf(name)) ?? VolumeRenames.Find(state.Volumes.Values, NameOf(name));

    /// <summary>Returns the name that a volume has on the nodes, also after a rename.</summary>
    public static string NameOf(ClusterState state, string name) => Find(state, name)?.Name ?? NameOf(name);

    /// <summary>Returns the usual form of a name.</summary>
    public static string NameOf(string name) =>
        DataPaths.IsPath(name) ? DataPaths.Normalize(name) : name.Replace('/', '_');

    /// <summary>Returns the name of the volume that gets the files of another one.</summary>
    public static string CheckTarget(string to, string source)
    {
        var name = NameOf(to);
        if (name == source || !char.IsAsciiLetterOrDigit(name[0]) || Names.ResourceError(name) is not null)
            throw Refusals.Invalid($"--to: got \"{to}\"; expected the name of another volume, such as test_data");
        return name;
    }

    public static Volume Volume(ClusterState state, string name) => Find(state, name)
        ?? throw Refusals.NotFound($"the cluster has no volume '{name}': {(state.Volumes.IsEmpty ? "it has none yet" : "`orc volume ls` lists them")}");

    /// <summary>
    /// Finds the copy of a volume on a node, which is named by its hostname or id. The name may be empty if only one
    /// copy is in use.
    /// </summary>
    public static (Volume Volume, VolumeCopy Copy, Node Node) Copy(ClusterState state, string name, string node)
    {
        var volume = Volume(state, name);
        if (node.Length == 0)
            return Only(state, volume);
        // A machine that has joined anew has the hostname of its old node, and both may have a copy.
        var named = volume.Copies.Select(c => (Volume: volume, Copy: c, Node: NodeOf(state, c)))
            .Where(c => c.Node.Id == node || c.Node.Hostname == node).ToList();
        if (named.Count > 0)
            return named.OrderBy(c => c.Node.Status != NodeStatus.NodeReady).First();
        var wanted = Lookup.Node(state, node);
        throw Refusals.NotFound(
            $"volume {volume.Name} is not on node {wanted.Hostname}; it is on {Nodes(state, volume.Copies)}");
    }

    /// <summary>Like <see cref="Copy"/>, but it also finds the files that all nodes reach.</summary>
    public static (Volume Volume, VolumeCopy Copy, Node Node) Files(ClusterState state, string name, string node) =>
        FindShared(state, name, node) ?? Copy(state, name, node);

    /// <summary>Returns null if the files are not shared, or if the named node has files of its own.</summary>
    public static (Volume Volume, VolumeCopy Copy, Node Node)? FindShared(ClusterState state, string name, string node)
    {
        var named = state.Nodes.Values.FirstOrDefault(each => each.Id == node || each.Hostname == node);
        if (SharedData.Find(state, NameOf(state, name)) is not { Copies: [var shared] } volume
            || !SharedData.IsSeenBy(state, volume.Name, named?.Id ?? ""))
            return null;
        return state.Nodes.GetValueOrDefault(shared.NodeId) is { Status: NodeStatus.NodeReady } reader
            ? (volume, shared, reader)
            : throw Refusals.Precondition($"no node that reaches volume {volume.Name} is ready");
    }

    public static StandbyGroup Group(ClusterState state, string name) =>
        StandbyGroups.Find(state, Volume(state, name).Name)
        ?? throw Refusals.Precondition($"volume {NameOf(name)} has no x-orc-standby; see docs/guides/standby.md");

    /// <summary>An external volume can connect a group with volumes of other stacks.</summary>
    public static void CheckRight(Caller caller, Right right, StandbyGroup group)
    {
        foreach (var volume in group.Volumes)
            caller.Need(right, volume.Stack);
    }

    /// <summary>Returns the node with the copy. If the node was removed from the cluster, its status is down.</summary>
    public static Node NodeOf(ClusterState state, VolumeCopy copy) =>
        state.Nodes.GetValueOrDefault(copy.NodeId) ?? new Node { Id = copy.NodeId, Hostname = copy.RemovedNode, Status = NodeStatus.NodeDown };

    public static string Nodes(ClusterState state, IEnumerable<VolumeCopy> copies) => string.Join(", ", copies.Select(c => NodeOf(state, c).Hostname));

    private static (Volume, VolumeCopy, Node) Only(ClusterState state, Volume volume)
    {
        var copies = volume.Copies.Where(c => !c.LeftBehind).ToList();
        if (copies.Count == 0)
            copies = [.. volume.Copies];
        return copies is [var copy] ? (volume, copy, NodeOf(state, copy))
            : throw Refusals.Precondition(
                $"volume {volume.Name} exists on {copies.Count} nodes, each with its own files; choose one with "
                + $"--node: {Nodes(state, copies)}");
    }
}
