using Orchestrator.Model.Backups;
using Orchestrator.Model.Images;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Standbys;

/// <summary>Tells each node what to do for volumes with a standby.</summary>
public sealed class NodeOrders(ClusterState state, IReadOnlyList<StandbyGroup> groups, StandbyFacts facts)
{
    // A cluster that was restored or made anew may not know a volume whose last copy this is.
    private const long UnknownMs = 7 * StandbySpecs.DayMs;

    /// <summary>The ids of the services that wait for a new snapshot of their volumes.</summary>
    public IReadOnlyList<string> Hurried { get; init; } = [];

    public IEnumerable<string> NodeIds => Active.SelectMany(group => new[] { group.OwnerId, group.Record.NodeId })
        .Union(groups.SelectMany(group => group.Copies).SelectMany(copy => copy.Standby?.Extenders ?? []))
        .Union(facts.Reports.Keys);

    private IEnumerable<StandbyGroup> Active => groups.Where(group => group is { Policy: not null, HasEpochs: true });

    private List<UpdateSnapshot> Kept => field ??=
    [
        .. state.Services.Values.Where(service => service.UpdateRecord is not null)
            .SelectMany(service => UpdateRecords.Recent(service, NowMs)).SelectMany(update => update.Snapshots)
            .Union(DataSaves.SnapshotsIn(DataSaves.Kept(state, NowMs))),
    ];

    private long NowMs => facts.ClusterMs + (state.Cluster?.ClockShiftMs ?? 0);

    public StandbyOrders For(string nodeId)
    {
        var orders = new StandbyOrders
        {
            Owned = { Active.Where(g => g.OwnerId == nodeId).Select(g => Order(g, g.Record.NodeId)) },
            Followed = { Active.Where(g => g.Record.NodeId == nodeId).Select(Follow) },
            Recalls = { groups.Where(g => !g.IsOwnerReady).SelectMany(g => LeaseRecalls.For(g, nodeId)) },
            HandedOver = { Active.SelectMany(g => HandedOver(g, nodeId)) },
            Kept = { Kept.Where(snapshot => facts.On(nodeId, snapshot.Volume) is not null) },
        };
        foreach (var pooled in facts.Reports.GetValueOrDefault(nodeId)?.Volumes ?? [])
            if (Retire(nodeId, pooled) is { } retired)
                orders.Retired.Add(retired);
            else if (SpareMs(nodeId, pooled.Name) is { } keepMs)
                orders.Spare[pooled.Name] = keepMs;
        orders.Unknown.Add(orders.Spare.Keys.Where(name => CurrentCopy(name) is null));
        return orders;
    }

    private VolumeCopy? CurrentCopy(string name) =>
        state.Volumes.GetValueOrDefault(name)?.Copies.FirstOrDefault(copy => !copy.LeftBehind);

    private static IEnumerable<HandedOverVolume> HandedOver(StandbyGroup group, string nodeId) =>
        from each in @group.Volumes.Zip(@group.Copies)
        let standby = each.Second.Standby
        where standby.Handover?.NodeId == nodeId
        select new HandedOverVolume { Name = each.First.Name, Epoch = standby.Epoch, Copy = standby.Handover };

    private StandbyOrder Order(StandbyGroup group, string peerId) => new()
    {
        PeerId = peerId,
        EveryMs = group.MustLeave || Hurried.Any(group.IsUsedBy) ? StandbySpecs.EveryMsMin : group.Policy!.EveryMs,
        KeepMs = group.Policy!.KeepMs,
        ExtendsLease = LeaseRecalls.MayExtend(group),
        AssignedRevision = group.Record.AssignedRevision,
        Volumes =
        {
            group.Volumes.Zip(group.Copies, (volume, copy) =>
                new OrderedVolume { Name = volume.Name, Epoch = copy.Standby.Epoch, Arrival = copy.Arrival }),
        },
    };

    private StandbyOrder Follow(StandbyGroup group) => new(Order(group, group.OwnerId))
    {
        Handover = group.Handover,
        Images = { group.Specs.Except([SharedVolumeSpecs.ServerSpec]).Select(s => PullOf(s.Container)).Distinct() },
    };

    private ImagePull PullOf(ContainerSpec container) => new()
    {
        Image = container.Image, ImageDigest = container.ImageDigest, PullPolicy = container.PullPolicy,
        ImageIsMade = MadeImages.Has(state, container.ImageDigest),
    };

    // The old files stay until the new owner has its own.
    private RetiredVolume? Retire(string nodeId, PooledVolume pooled) =>
        pooled.HasFiles && state.Volumes.GetValueOrDefault(pooled.Name) is { } volume
        && volume.On(nodeId) is { LeftBehind: true, PromotedSnapshot: { Length: > 0 } snapshot }
        && DataRules.WhyNotDelete(state, volume, nodeId) is null
        && volume.Copies.Any(copy => !copy.LeftBehind && facts.On(copy.NodeId, volume.Name)?.Arrival == copy.Arrival)
            ? new() { Name = pooled.Name, Arrival = pooled.Arrival, Snapshot = snapshot } : null;

    /// <summary>Returns null if the snapshots are needed. A former standby keeps them until the next has a copy
    /// that is as new.</summary>
    private long? SpareMs(string nodeId, string name)
    {
        if (state.Volumes.GetValueOrDefault(name) is { } volume && DataRules.IsEndangered(state, volume, null))
            return null;
        if (groups.FirstOrDefault(g => g.Policy is not null && g.Has(name)) is { } group)
            return nodeId != group.OwnerId && nodeId != group.Record.NodeId && group.IsOwnerReady
                && facts.CopyOn(group.Record.NodeId, group) is { } present
                && present.FreshMs >= (facts.CopyOn(nodeId, group)?.FreshMs ?? 0) ? group.Policy!.KeepMs : null;
        var owner = CurrentCopy(name);
        return owner is null ? UnknownMs
            : state.Nodes.GetValueOrDefault(owner.NodeId)?.Status == NodeStatus.NodeReady ? StandbySpecs.DayMs : null;
    }
}
