using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Finds the written files that all nodes reach, on a file server or a shared device. They tie no replica, so
/// the state has no record of them. Backups and restores get one that is made on demand: its only copy names the node
/// that reads and writes the files for them.</summary>
public static class SharedData
{
    public static IEnumerable<Volume> All(ClusterState state) =>
        WritersOf(state).GroupBy(writer => writer.Name).Select(writers => Describe(state, [.. writers]))
            .OfType<Volume>();

    public static Volume? Find(ClusterState state, string name) =>
        Describe(state, [.. WritersOf(state).Where(writer => writer.Name == name)]);

    /// <summary>Returns whether a node sees the shared files under this name. At a path, it may have its own.</summary>
    public static bool IsSeenBy(ClusterState state, string name, string nodeId) =>
        Find(state, name) is not null && !HasOwnFiles(state, name, nodeId);

    /// <summary>Returns the mount by which a node reaches shared files or a block device, or null for other data.
    /// </summary>
    public static MountSpec? FindMount(ClusterState state, string name) =>
        WritersOf(state, withDevices: true).FirstOrDefault(writer => writer.Name == name)?.Mount;

    /// <summary>Returns whether a second node would damage the files by mounting them, as on a shared disk.</summary>
    public static bool IsExclusive(ClusterState state, string name) =>
        FindMount(state, name) is { Shared: true } mount && DataPaths.HasBlockDevice(mount);

    /// <summary>Returns the live replicas of all nodes that mount the files.</summary>
    public static IEnumerable<Replica> UsersOf(ClusterState state, string name) =>
        state.Replicas.Values.Where(replica => IsUser(replica, name));

    /// <summary>Returns the name of a mount's data. It is null if it differs for each node or replica.</summary>
    internal static string? NameOf(string stack, ServiceSpec spec, MountSpec mount, int slot) =>
        (DataPaths.RecordOf(mount) ?? (mount.Type == MountType.Bind ? DataPaths.Normalize(mount.Source) : null))
            is { } path ? DataPaths.Fill(path, stack, spec, slot)
        : mount.Source.Length == 0 ? "" : VolumeNames.OfSlot(stack, spec, mount, slot);

    internal static bool IsUser(Replica replica, string name) =>
        replica.IsLive() && replica.IsPlaced() && Mounts(replica.Stack, replica.Spec, replica.Slot, name);

    // A global service that only reads a directory around the files is usually a monitor of its machine.
    internal static bool Mounts(string stack, ServiceSpec spec, int slot, string name) => spec.Container is not null
        && MountedData.Of(stack, spec, slot).Exists(mount => mount.Volume == name
            || (mount.Overlaps(name) && (mount.IsWritable || spec.Mode != ServiceMode.Global)
                && DataPaths.MayHoldData(mount.Volume)));

    private static IEnumerable<Writer> WritersOf(ClusterState state, bool withDevices = false) =>
        from service in state.FormatLevel >= FormatLevel.Eighth ? state.Services.Values : []
        where service is { Removing: false, Run: null, Spec.Container.Mounts.Count: > 0 }
        from mount in service.Spec.Container.Mounts
        let kind = mount.KindOf()
        where !mount.ReadOnly && (kind is MountKind.RemoteVolume or MountKind.SharedPath or MountKind.Path
            or MountKind.BoundVolume || (withDevices && kind == MountKind.BlockDevice))
        from slot in Enumerable.Range(1, Math.Max(1, service.Spec.Replicas))
        let name = NameOf(service.Stack, service.Spec, mount, slot)
        where name is [_, ..] && (kind is not (MountKind.Path or MountKind.BoundVolume) || NodesWith(state, name).Any())
        select new Writer(name, service, slot, mount);

    // A record stays when a user marks its mount as shared, so it counts only while a service is tied to it.
    private static bool HasOwnFiles(ClusterState state, string name, string nodeId) =>
        state.Volumes.GetValueOrDefault(name)?.On(nodeId) is { LeftBehind: false } copy && copy.IsOnlyHere()
        && copy.Users.Any(user => state.Services.GetValueOrDefault(user.ServiceId) is { } service
            && VolumeNames.Tying(service.Stack, service.Spec, user.Slot).Contains(name));

    private static IEnumerable<string> NodesWith(ClusterState state, string path) =>
        from copy in state.Volumes.GetValueOrDefault(path)?.Copies ?? []
        where copy is { Kind: PathKind.PathShared, LeftBehind: false }
        select copy.NodeId;

    // Before the first start, nobody has written anything, and the directory may not exist.
    private static Volume? Describe(ClusterState state, List<Writer> writers)
    {
        if (writers.OrderBy(writer => PreviewNames.IsPreview(writer.Service.Stack)).FirstOrDefault() is not { } first)
            return null;
        var started = writers.Select(writer => writer.Service.Id).Distinct().SelectMany(id => state.ReplicasOf(id).All)
            .Where(replica => replica.IsPlaced() && Mounts(replica.Stack, replica.Spec, replica.Slot, first.Name))
            .ToList();
        if (!started.Exists(replica => replica.RunningMs > 0)
            && state.Cluster?.VolumeSchedules.Any(schedule => schedule.Volume == first.Name) != true)
            return null;
        var copy = new VolumeCopy
        {
            NodeId = ChooseNode(state, first, started), Kind = PathKind.PathShared, Filled = true,
            CreatedMs = writers.Min(writer => writer.Service.CreatedMs),
            Users = { writers.Select(each => new VolumeUser { ServiceId = each.Service.Id, Slot = each.Slot }) },
        };
        return new Volume { Name = first.Name, Stack = first.Service.Stack, Copies = { copy } };
    }

    // Only the node of a writer can pause it, and a node that has had one is known to reach the files.
    private static string ChooseNode(ClusterState state, Writer writer, List<Replica> replicas)
    {
        var isFound = writer.Mount.KindOf() is MountKind.Path or MountKind.BoundVolume;
        var known = replicas.OrderBy(replica => (!replica.IsLive(), -replica.RunningMs)).Select(each => each.NodeId);
        var others = state.Nodes.Values.Where(node => NodeRules.Allows(writer.Service, node, state.Cluster));
        var all = known.Concat(others.Select(node => node.Id)).Where(state.Nodes.ContainsKey);
        return (isFound ? all.Intersect(NodesWith(state, writer.Name)) : all)
            .OrderBy(id => state.Nodes[id].Status != NodeStatus.NodeReady).FirstOrDefault("");
    }

    private sealed record Writer(string Name, Service Service, int Slot, MountSpec Mount);
}
