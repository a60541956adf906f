using Orchestrator.Model.Images;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Standbys;

/// <summary>Tells each node which volumes it serves by NFS, and to whom. A volume without clients has no server.
/// </summary>
public static class SharedVolumeOrders
{
    /// <summary>Returns the orders by the id of their node.</summary>
    public static ILookup<string, ServedVolume> Of(ClusterState state) =>
        (from volume in state.Volumes.Values
         from copy in volume.Copies
         where copy.Server is not null
         let clients = SharedVolumes.ClientsOf(volume, copy, state.ReplicasOf).Concat(FindLost(state, volume, copy))
             .ToList()
         where clients.Count > 0
         select (copy.NodeId, Order: Describe(state, volume, copy, clients))).ToLookup(e => e.NodeId, e => e.Order);

    /// <summary>Returns a replica's mounts as its node needs them.</summary>
    public static IEnumerable<VolumeClient> MountsOf(ClusterState state, Replica replica) =>
        from client in replica.SharedVolumes
        let node = state.Nodes.GetValueOrDefault(client.NodeId)
        select new VolumeClient(client) { NodeNumber = node?.Number ?? 0, Hostname = node?.Hostname ?? client.NodeId };

    // A replica that was given up may still run, and may return. It must not keep the files from a move or a restore.
    private static IEnumerable<Replica> FindLost(ClusterState state, Volume volume, VolumeCopy copy) =>
        from id in copy.Held.Length > 0 ? [] : copy.Users.Select(user => user.ServiceId).Distinct()
        let all = state.ReplicasOf(id).All
        where all.Any(replica => replica.IsLive() && replica.Spec.HasSharedVolume())
        from replica in all
        where replica.LostAs is not null && !replica.IsLive() && state.Nodes.ContainsKey(replica.NodeId)
            && replica.SharedVolumes.Any(each => each.Volume == volume.Name && SharedVolumes.IsCurrent(each, volume))
        select replica;

    private static ServedVolume Describe(ClusterState state, Volume volume, VolumeCopy copy, List<Replica> clients)
    {
        MountSpec MountOf(Replica replica) => VolumeNames.MountsOf(replica.Stack, replica.Spec, 1, volume.Name)
            .OrderBy(mount => (mount.Subpath.Length, mount.ReadOnly)).First();
        // A proxy that only reads the volume does not know whose it should be.
        var source = copy.Filled ? clients.MaxBy(client => client.CreatedRevision)!
            : clients.MinBy(client => (MountOf(client).ReadOnly, client.CreatedRevision))!;
        return new ServedVolume
        {
            Name = volume.Name, Server = copy.Server, Mount = MountOf(source), Identity = copy.Identity,
            Image = copy.Filled ? null : PullOf(state, source.Spec.Container),
            IsDoubtful = DataRules.WhyNotStart(state, volume, copy) is not null,
            HasLease = copy.Standby is not null || MountOf(source).Standby is not null,
            Clients = { clients.Select(client => Admit(state, client, volume.Name)) },
        };
    }

    private static AdmittedReplica Admit(ClusterState state, Replica replica, string volume) => new AdmittedReplica
    {
        ReplicaId = replica.Id, NodeNumber = state.Nodes.GetValueOrDefault(replica.NodeId)?.Number ?? 0,
        IsEncrypted = replica.SharedVolumes.First(client => client.Volume == volume).IsEncrypted,
        HasStarted = replica.IsLive() && replica.State() >= ReplicaState.Starting,
    };

    private static ImagePull PullOf(ClusterState state, ContainerSpec container) => new ImagePull
    {
        Image = container.Image, ImageDigest = container.ImageDigest, PullPolicy = container.PullPolicy,
        ImageIsMade = MadeImages.Has(state, container.ImageDigest), User = container.User,
    };
}
