using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Standbys;

/// <summary>Volumes with a standby that replicas on one node use together.</summary>
/// <param name="State">The state in which the group was found.</param>
/// <param name="OwnerId">The node that has the volumes.</param>
/// <param name="Volumes">The volumes, sorted by name.</param>
/// <param name="Members">The slots whose specs mount them.</param>
/// <param name="Policy">The policy with its defaults, or null if the key was removed.</param>
public sealed record StandbyGroup(
    ClusterState State, string OwnerId, IReadOnlyList<Volume> Volumes,
    IReadOnlyList<(Service Service, int Slot)> Members, StandbyPolicy? Policy)
{
    public const string HandingOver = "is being handed over to its standby", Converting = "moves into the pool";

    public IEnumerable<VolumeCopy> Copies => Volumes.Select(volume => volume.On(OwnerId)!);

    public string Names => string.Join(", ", Volumes.Select(volume => volume.Name));

    public Node? Owner => State.Nodes.GetValueOrDefault(OwnerId);

    public string OwnerName => Owner?.Hostname ?? Copies.First().RemovedNode;

    public bool IsOwnerReady => Owner?.Status == NodeStatus.NodeReady;

    public VolumeStandby Record => Copies.Select(copy => copy.Standby).FirstOrDefault(s => s is not null) ?? new();

    public Node? Standby => State.Nodes.GetValueOrDefault(Record.NodeId);

    /// <summary>False while a volume is new or was just restored, so that no copy of it can exist.</summary>
    public bool HasEpochs => Copies.All(copy => copy.Standby?.Arrival == copy.Arrival);

    public string Held => Copies.Select(copy => copy.Held).FirstOrDefault(held => held.Length > 0, "");

    /// <summary>The members that go with the volumes. The others mount them by NFS.</summary>
    public IEnumerable<(Service Service, int Slot)> Followers => Members.Where(member =>
        VolumeNames.Local(member.Service.Stack, member.Service.Spec, member.Slot).Any(Has));

    /// <summary>The services that mount one of the volumes by NFS.</summary>
    public List<Service> Clients =>
    [
        .. Members.Select(member => member.Service).DistinctBy(service => service.Id)
            .Where(service => SharedVolumes.NamesOf(service.Stack, service.Spec).Any(Has)),
    ];

    /// <summary>True if the owner may run an NFS server for one of the volumes.</summary>
    public bool IsServed => Copies.Any(copy => copy.Server is not null);

    /// <summary>The replicas on the owner that use the volumes, or have used them, and the live clients.</summary>
    public IReadOnlyList<Replica> Replicas => field ??=
    [
        .. OnOwner.Union(Volumes.Where(_ => IsServed).SelectMany(each => VolumeNames.Users(State, OwnerId, each.Name))),
    ];

    public IEnumerable<Replica> Users => Replicas.Where(replica => replica.IsLive());

    /// <summary>The specs of all that may write to the files on the owner.</summary>
    public IEnumerable<ServiceSpec> Specs => Followers.Select(member => member.Service.Spec)
        .Concat(OnOwner.Where(MayRun).Select(replica => replica.Spec))
        .Concat(IsServed ? [SharedVolumeSpecs.ServerSpec] : []);

    public bool MustLeave => Record.Moves || (Owner is { } owner && (owner.IsDraining()
        || Followers.Any(member => !NodeRules.Allows(member.Service, owner, State.Cluster))));

    /// <summary>Identifies the handover once all replicas have stopped for it, and is 0 otherwise.</summary>
    public ulong Handover =>
        Copies.All(copy => copy.Held == HandingOver) && !Users.Any() ? Volumes.Max(volume => volume.Revision) : 0;

    /// <summary>The reason why the owner's files may not be the right ones, or null if they are.</summary>
    public DataObstacle? Doubt => Volumes.Select(volume => DataRules.WhyNotStart(State, volume, volume.On(OwnerId)!))
        .FirstOrDefault(obstacle => obstacle is { NeedsDecision: true });

    public bool IsUncompared => Volumes.Any(volume =>
        DataRules.WhyNotStart(State, volume, volume.On(OwnerId)!) is { Kind: DataObstacleKind.Uncompared });

    private IReadOnlyList<Replica> OnOwner => field ??=
        [.. State.ReplicasOn(OwnerId).All.Values.Where(replica => VolumeNames.OnNode(replica).Any(Has))];

    public bool Has(string volume) => Volumes.Any(own => own.Name == volume);

    /// <summary>Returns whether a service mounts the volumes. The runs of a job count for it.</summary>
    public bool IsUsedBy(string serviceId) => Members.Any(member => member.Service.Id.Split('@')[0] == serviceId);

    /// <summary>Returns the operation for a change that holds only while the volumes are as in this state.</summary>
    public Operation Change(ChangeStandby change) => new()
    {
        ChangeStandby = new(change)
        {
            OwnerId = OwnerId,
            Volumes = { Volumes.Select(v => new VolumeRevision { Name = v.Name, Revision = v.Revision }) },
        },
    };

    // A replica that was given up has surely ended only if its node has started another one since.
    private bool MayRun(Replica replica) => replica.IsLive() || (replica.State() == ReplicaState.Orphaned
        && !Replicas.Any(later => later.ServiceId == replica.ServiceId && later.Slot == replica.Slot
            && later.CreatedRevision > replica.CreatedRevision && later.RunningMs > 0));
}
