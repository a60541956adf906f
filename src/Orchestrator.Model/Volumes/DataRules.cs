using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Decides which files of a volume are the right ones. Each part that starts a replica with data, or deletes
/// data, asks here.</summary>
public static class DataRules
{
    /// <summary>Returns the reason why no replica may start with the copy, or null if one may.</summary>
    public static DataObstacle? WhyNotStart(ClusterState state, Volume volume, VolumeCopy copy)
    {
        DataObstacle Obstacle(DataObstacleKind kind, params IEnumerable<string> others) =>
            new DataObstacle(kind, volume.Name, NameOf(state, volume, copy), [.. others]);
        if (copy.LeftBehind)
            return Obstacle(DataObstacleKind.Outdated);
        if (copy.CopiedTo.Length > 0)
            return Obstacle(DataObstacleKind.Renamed, copy.CopiedTo);
        if (volume.RivalsOf(copy).ToList() is [_, ..] rivals)
            return Obstacle(DataObstacleKind.Rival, rivals.Select(rival => NameOf(state, volume, rival)));
        if (copy.Identity is null)
            return null;
        if (Awaited(state, volume, copy) is [_, ..] awaited)
            return Obstacle(DataObstacleKind.Unconfirmed, awaited.Select(node => node.Hostname)) with
            {
                IsMissing = copy.IsMissing,
                HasSeveralCopies = volume.Copies.Count(each => !each.LeftBehind) > 1,
            };
        if (copy.Standby is not { } standby || standby.Arrival != copy.Arrival)
            return null;
        if (standby.Comparison is { IsBehind: true })
            return Obstacle(
                DataObstacleKind.Behind,
                state.Nodes.GetValueOrDefault(standby.NodeId)?.Hostname ?? "its former standby");
        return state.Nodes.GetValueOrDefault(copy.NodeId) is { Status: NodeStatus.NodeReady } owner
            && owner.Process != (standby.Comparison?.Process ?? "") ? Obstacle(DataObstacleKind.Uncompared) : null;
    }

    /// <summary>Returns the reason why a volume may not begin empty, or null if it may.</summary>
    public static DataObstacle? WhyNotBegin(ClusterState state, string volume) => Absent(state) is [_, ..] absent
        ? new DataObstacle(DataObstacleKind.Unknown, volume, "", absent.ConvertAll(node => node.Hostname)) : null;

    /// <summary>Returns whether the files that a node has found are those of the cluster's record. Files without an
    /// identity have just arrived, or come from an earlier release.</summary>
    public static bool Matches(DataIdentity? recorded, string arrival, StoredVolume found)
    {
        if (recorded is null || found.Identity is null)
            return true;
        // A generation can also begin without new files, as when a user chooses a copy.
        var order = DataIdentities.Compare(found.Identity, recorded);
        return order == DataOrder.Same || (order == DataOrder.Older && found.Arrival == arrival);
    }

    /// <summary>Returns the reason why the node's files of the volume must stay, or null if they may be deleted. These
    /// can be the volume itself, old files, replaced files, or the snapshots of a standby.</summary>
    public static DataObstacle? WhyNotDelete(ClusterState state, Volume volume, string nodeId)
    {
        if (volume.On(nodeId) is not { LeftBehind: false } copy)
            return FindLastCopy(state, volume, nodeId);
        if (WhyNotStart(state, volume, copy) is { NeedsDecision: true } doubt)
            return doubt;
        return VolumeNeeds.Of(state, volume, copy).ToList() is [_, ..] services
            ? new DataObstacle(DataObstacleKind.Needed, volume.Name, NameOf(state, volume, copy), services) : null;
    }

    /// <summary>Returns whether the volume has a copy in use that is lost or in doubt. Each other copy with this id
    /// may then be the last good one.</summary>
    public static bool IsEndangered(ClusterState state, Volume volume, DataIdentity? identity) =>
        Endangered(state, volume, identity).Count > 0;

    private static DataObstacle? FindLastCopy(ClusterState state, Volume volume, string nodeId)
    {
        var old = volume.On(nodeId);
        if (Endangered(state, volume, old?.Identity) is not [var first, ..] endangered)
            return null;
        var node = old is null ? state.Nodes.GetValueOrDefault(nodeId)?.Hostname ?? nodeId : NameOf(state, volume, old);
        return new DataObstacle(
            DataObstacleKind.MayBeLast, volume.Name, node, endangered.ConvertAll(copy => NameOf(state, volume, copy)))
        {
            CanFailOver = old is null || first.IsFollowedBy(nodeId),
        };
    }

    private static List<VolumeCopy> Endangered(ClusterState state, Volume volume, DataIdentity? identity)
    {
        var current = volume.Copies.Where(copy => copy is { LeftBehind: false, Filled: true }).ToList();
        var same = current.FindAll(copy => identity is not null && copy.Identity?.Id == identity.Id);
        return (same.Count > 0 ? same : current).FindAll(copy =>
            copy.IsMissing || !state.Nodes.GetValueOrDefault(copy.NodeId).Answers()
            || WhyNotStart(state, volume, copy) is { NeedsDecision: true } or { Kind: DataObstacleKind.Uncompared });
    }

    private static List<Node> Absent(ClusterState state) => state.Cluster is { RestoreId.Length: > 0 } cluster
        ? [.. state.Nodes.Values.Where(node => node.RestoreId != cluster.RestoreId)] : [];

    // Any node with a pool can have become the standby since the backup, and then the owner.
    private static List<Node> Awaited(ClusterState state, Volume volume, VolumeCopy copy) =>
        copy.RestoreId == state.Cluster?.RestoreId || !copy.Filled || !HasStandby(state, volume, copy)
            ? [] : Absent(state).FindAll(node => node.Id != copy.NodeId && node.Description.KeepsStandbys);

    // A service that has a new name is no recorded user yet.
    private static bool HasStandby(ClusterState state, Volume volume, VolumeCopy copy) => copy.Standby is not null
        || copy.Users.Select(user => user.ServiceId).Concat(VolumeNeeds.Of(state, volume, copy))
            .Any(id => state.Services.GetValueOrDefault(id)?.Spec.HasStandby() == true);

    // The name must work in a command, and a machine that has joined anew has the hostname of its old node.
    private static string NameOf(ClusterState state, Volume volume, VolumeCopy copy)
    {
        string HostnameOf(VolumeCopy each) => state.Nodes.GetValueOrDefault(each.NodeId)?.Hostname ?? each.RemovedNode;
        var hostname = HostnameOf(copy);
        return hostname.Length > 0 && volume.Copies.Count(each => HostnameOf(each) == hostname) <= 1
            ? hostname : copy.NodeId;
    }
}
