using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Removes a node from the cluster, but remembers which data it has. Otherwise its services could begin with
/// an empty volume. They could also take old data from the machine when it comes back later.</summary>
public static class NodeRemoval
{
    /// <summary>Returns the operations that remove the node, for one change. The change is refused while the node has
    /// data that exists nowhere else, unless the user says that the machine is off.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="node">The node to remove.</param>
    /// <param name="force">True if the user says that the machine is off.</param>
    public static IReadOnlyList<Operation> Operations(ClusterState state, Node node, bool force) =>
    [
        .. Kept(state, node, force).Select(v =>
            new Operation { ForgetVolume = new() { Name = v.Name, NodeId = node.Id, RemovedNode = node.Hostname } }),
        new Operation { RemoveNode = new() { NodeId = node.Id, Force = force } },
    ];

    /// <summary>Returns the reason why the node must stay unless the user insists, or null if there is none. The
    /// operations check the named volumes that the node has itself.</summary>
    public static string? Obstacle(ClusterState state, Node node)
    {
        if (LastCopies(state, node.Id).ToList() is not [var first, .. var rest])
            return Kept(state, node, force: true).Any(volume => IsAwaited(state, volume, volume.On(node.Id)!))
                ? $"node {node.Hostname} has the only files of volume {string.Join(", ", OwnData(state, node))}; "
                    + "a drain or `orc volume move` moves them away" : null;
        // A user who insists after this refusal sees no other one, so it names all that the node takes along.
        var others = rest.Select(obstacle => obstacle.Volume).Union(OwnData(state, node)).ToList();
        return others.Count == 0 ? $"{first}" : $"{first}; the node also has data of {string.Join(", ", others)}";
    }

    /// <summary>Returns the volumes of which the node has only a copy or old files, which may be the last good ones.
    /// </summary>
    public static IEnumerable<DataObstacle> LastCopies(ClusterState state, string nodeId) =>
        from volume in state.Volumes.Values
        where volume.On(nodeId) is { LeftBehind: true } || volume.Copies.Any(copy => MayHaveSnapshots(copy, nodeId))
        let obstacle = DataRules.WhyNotDelete(state, volume, nodeId)
        where obstacle is { Kind: DataObstacleKind.MayBeLast }
        select obstacle;

    /// <summary>Returns the volumes of the removed node that services still need. These services wait until the node
    /// comes back, or until a backup is restored.</summary>
    public static IEnumerable<string> Lost(ClusterState state, string nodeId) =>
        state.Volumes.Values.Where(v => v.On(nodeId) is { LeftBehind: false, RemovedNode.Length: > 0 }).Select(v => v.Name).Order(StringComparer.Ordinal);

    // A former standby stays an extender until the present one has a copy.
    private static bool MayHaveSnapshots(VolumeCopy copy, string nodeId) =>
        copy.IsFollowedBy(nodeId) || copy.Standby?.Extenders.Contains(nodeId) == true;

    // A stack that waits for its backups needs all records, also those of data that it could otherwise do without.
    private static IEnumerable<Volume> Kept(ClusterState state, Node node, bool force) =>
        from volume in state.Volumes.Values
        let copy = volume.On(node.Id)
        where copy is not null && copy.IsOnlyHere() && !copy.IsSpare()
        where (force && state.Cluster?.WaitingStacks.Contains(volume.Stack) == true) || (volume.IsUnnamed()
            ? force && IsAwaited(state, volume, copy)
            : copy.LeftBehind || (force && !copy.IsOfNodeAlone(id => state.Services.GetValueOrDefault(id))))
        select volume;

    private static IEnumerable<string> OwnData(ClusterState state, Node node) =>
        Kept(state, node, force: true).Where(volume => !volume.On(node.Id)!.LeftBehind).Select(volume => volume.Name);

    // A removed service gets its anonymous volume again when it returns, so only caches and unwritten ones may go.
    private static bool IsAwaited(ClusterState state, Volume volume, VolumeCopy copy) =>
        volume.IsUnnamed() && (copy.Filled || copy.Doubtful) && copy.Users.Any(user => user.OfSlot
            && (state.Services.GetValueOrDefault(user.ServiceId) is { } service
                ? UseRecords.IsAsked(service, user)
                    && VolumeNames.Tying(service.Stack, service.Spec, user.Slot).Contains(volume.Name)
                    && DataTies.Of(service.Stack, service.Spec, user.Slot, volume.Name) == DataTie.Ties
                : user.Targets.Any(DatabasePaths.Contains)
                    || (copy is { IsUnchanged: false, Superseded: false } && !user.SkipsBackups)));
}
