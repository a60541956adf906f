using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Finds the primary node and the clients of a volume with <c>x-orc-shared</c>. Its record is that of any
/// other volume, but the users of its copy may run on other nodes.</summary>
public static class SharedVolumes
{
    /// <summary>The number of addresses that a node has for NFS servers.</summary>
    public const int MaxPerNode = 126;

    /// <summary>Returns the shared volumes of a service. All its slots have the same ones.</summary>
    public static IEnumerable<string> NamesOf(string stack, ServiceSpec spec) => !spec.HasSharedVolume() ? []
        : spec.Container.Mounts.Where(mount => mount.SharedVolume)
            .Select(mount => VolumeNames.OfSlot(stack, spec, mount, 1)).OfType<string>().Distinct();

    /// <summary>Leaves the volumes that a replica finds on its own node.</summary>
    internal static IEnumerable<string> ExceptShared(this IEnumerable<string> names, string stack, ServiceSpec spec) =>
        spec.HasSharedVolume() ? names.Except(NamesOf(stack, spec)) : names;

    /// <summary>Returns the copies that could be served. There are several only if the files are split or in doubt.
    /// </summary>
    public static List<VolumeCopy> FindCopies(Volume? volume)
    {
        var current = volume?.Copies.Where(copy => !copy.LeftBehind).ToList() ?? [];
        return current.FindAll(copy => copy.Server is not null) is [_] served ? served
            : current.FindAll(copy => copy.Users.Count > 0) is [_, ..] used ? used : current;
    }

    public static VolumeCopy? FindPrimary(Volume? volume) => FindCopies(volume) is [var only] ? only : null;

    /// <summary>Returns the node that has the files of one of a placed replica's volumes.</summary>
    public static string NodeOf(this Replica replica, string volume) =>
        replica.SharedVolumes.FirstOrDefault(client => client.Volume == volume)?.NodeId ?? replica.NodeId;

    /// <summary>Returns whether the client's server still has the present files of its volume.</summary>
    public static bool IsCurrent(VolumeClient client, Volume? volume) =>
        volume?.On(client.NodeId) is { LeftBehind: false, Server: { } server } copy
        && server.Equals(client.Server) && server.Arrival == copy.Arrival;

    /// <summary>Returns the live replicas of all nodes that mount this copy through its server.</summary>
    public static IEnumerable<Replica> ClientsOf(Volume volume, VolumeCopy copy, Func<string, ServiceReplicas> of) =>
        from id in copy.Server is null ? [] : copy.Users.Select(user => user.ServiceId).Distinct()
        from replica in of(id).All
        where replica.IsLive() && replica.SharedVolumes.Any(client =>
            client.Volume == volume.Name && client.NodeId == copy.NodeId && IsCurrent(client, volume))
        select replica;

    /// <summary>Returns a mount on which a replica hangs, because the primary node is down or was removed.</summary>
    public static VolumeClient? FindHanging(ClusterState state, Replica replica) => replica.SharedVolumes
        .FirstOrDefault(client => state.Nodes.GetValueOrDefault(client.NodeId)?.Status is null or NodeStatus.NodeDown);

    public static string DescribeLoss(ClusterState state, Volume volume, VolumeCopy copy) =>
        $"volume {volume.PresentName()} is on " + (state.Nodes.GetValueOrDefault(copy.NodeId) is { } node
            ? $"{node.Hostname}, which does not answer" : $"{copy.RemovedNode}, which was removed from the cluster")
        + (copy.Standby is { NodeId.Length: > 0 } ? $"; `orc volume failover {volume.Name}` continues with its standby"
            : "; it waits for the node, or for a backup (orc volume restore --node)");

    /// <summary>The files need no less protection on their way than the other traffic of their service.</summary>
    public static bool NeedsEncryption(ClusterState state, string stack, ServiceSpec spec) => spec.Networks
        .Any(joined => state.Networks.GetValueOrDefault(NetworkNames.IdOf(stack, joined))?.Encrypted == true);
}
