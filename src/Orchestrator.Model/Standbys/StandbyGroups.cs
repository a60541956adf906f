using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Standbys;

/// <summary>Finds the volumes that have a standby or need one.</summary>
public static class StandbyGroups
{
    public static IReadOnlyList<StandbyGroup> Of(ClusterState state)
    {
        var singles = (from volume in state.Volumes.Values
                       from copy in volume.Copies
                       where copy is { LeftBehind: false, Filled: true } && MayHaveStandby(state, copy)
                       let single = Single(state, volume, copy)
                       where single.Policy is not null || copy.Standby is not null
                       select single).ToList();
        return
        [
            .. singles.Where(single => single.Policy is null),
            .. singles.Where(single => single.Policy is not null).GroupBy(single => single.OwnerId).SelectMany(Connect),
        ];
    }

    public static StandbyGroup? Find(ClusterState state, string volume) =>
        Of(state).FirstOrDefault(group => group.Policy is not null && group.Has(volume));

    /// <summary>Returns the volumes whose last changes would be lost if the node were switched off now.</summary>
    public static IEnumerable<string> Leaving(ClusterState state, string nodeId) => Of(state)
        .Where(group => group.OwnerId == nodeId && group is { IsOwnerReady: true, Standby: not null, MustLeave: true })
        .SelectMany(group => group.Volumes, (_, volume) => volume.Name);

    private static bool MayHaveStandby(ClusterState state, VolumeCopy copy) => copy.Standby is not null
        || copy.Users.Any(user => ServiceOf(state, user)?.Spec.Container.Mounts.Any(m => m.Standby != null) == true);

    // A job needs the volumes of its ended runs again.
    private static Service? ServiceOf(ClusterState state, VolumeUser user) =>
        state.Services.GetValueOrDefault(user.ServiceId) is { Run: null or { State: RunState.RunActive } } active
            ? active : state.Services.GetValueOrDefault(user.ServiceId.Split('@')[0]);

    private static StandbyGroup Single(ClusterState state, Volume volume, VolumeCopy copy)
    {
        var mounts = (from user in copy.Users
                      let service = ServiceOf(state, user)
                      where service is not null
                      from mount in VolumeNames.MountsOf(service.Stack, service.Spec, user.Slot, volume.Name)
                      select (Member: (service, user.Slot), mount.Standby)).ToList();
        var asked = mounts.Select(mount => mount.Standby).OfType<StandbyPolicy>().ToList();
        // The data of a removed stack keeps its standby. So does that of a lost node or an older disk, because the
        // standby may have its last good copy.
        var isKept = mounts.Count == 0 || copy.Standby?.Comparison?.IsBehind == true
            || state.Nodes.GetValueOrDefault(copy.NodeId)?.Status != NodeStatus.NodeReady;
        var policy = !IsMain(volume, copy) ? null : asked.Count > 0 ? StandbySpecs.Strictest(asked)
            : isKept && copy.Standby is { } known ? new(known.Policy) { MaxLossMs = 0 } : null;
        return new(state, copy.NodeId, [volume], [.. mounts.Select(mount => mount.Member).Distinct()], policy);
    }

    // Nodes keep snapshots by the name of the volume, so only one of its copies can have a standby.
    private static bool IsMain(Volume volume, VolumeCopy copy) => ReferenceEquals(
        copy, volume.Copies.Where(c => !c.LeftBehind).MaxBy(c => (c.Standby is not null, c.Users.Count > 0)));

    private static IEnumerable<StandbyGroup> Connect(IEnumerable<StandbyGroup> singles)
    {
        var groups = new List<(List<StandbyGroup> Parts, HashSet<string> Ties)>();
        foreach (var single in singles)
        {
            var ties = TiesOf(single).ToList();
            var joined = groups.FindAll(group => group.Ties.Overlaps(ties));
            groups.RemoveAll(joined.Contains);
            groups.Add(([.. joined.SelectMany(g => g.Parts), single], [.. joined.SelectMany(g => g.Ties), .. ties]));
        }
        return groups.Select(group => Merge(group.Parts));
    }

    private static IEnumerable<string> TiesOf(StandbyGroup single) =>
    [
        .. from user in single.Copies.First().Users
           let service = ServiceOf(single.State, user)
           where service is null || single.Followers.Any(member => member.Service.Id == service.Id)
           select FormattableString.Invariant($"{user.ServiceId}.{user.Slot}"),
        .. from member in single.Followers
           let stack = single.State.Stacks.GetValueOrDefault(member.Service.Stack)?.Spec
           from tie in SidecarLinks.Ties(stack, member.Service.Spec)
           select $"{member.Service.Stack} {tie}",
    ];

    private static StandbyGroup Merge(List<StandbyGroup> parts) => new(
        parts[0].State, parts[0].OwnerId,
        [.. parts.SelectMany(part => part.Volumes).OrderBy(volume => volume.Name, StringComparer.Ordinal)],
        [.. parts.SelectMany(part => part.Members).DistinctBy(member => (member.Service.Id, member.Slot))],
        StandbySpecs.Strictest(parts.ConvertAll(part => part.Policy!)));
}
