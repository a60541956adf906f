using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Standbys;

/// <summary>Checks the volumes with <c>x-orc-standby</c>, their services, and the machines.</summary>
public static class StandbyRules
{
    private const long CopyingMs = 3000;
    private const int NamedMost = 10;

    public static string? Obstacle(Node node) => node.Description.KeepsStandbys ? null
        : $"{node.Hostname} cannot keep volumes with a standby: "
            + (node.Description.StandbyObstacle is { Length: > 0 } reason ? reason : "it has not reported a pool");

    /// <summary>Returns the reason why the service cannot have this mount, or null if it can.</summary>
    public static string? Error(string stack, ServiceSpec service, MountSpec mount) => mount switch
    {
        { Standby: null, Type: MountType.Volume, Source.Length: > 0, Ephemeral: false, DriverOptions.Count: 0 }
            when service.HasStandby() && !mount.SharedVolume => $"volume {mount.Source} needs x-orc-standby"
                + (DatabasePaths.Contains(mount.Target) ? "" : " or x-orc-ephemeral")
                + ", because another volume of the service has a standby, and the service could not follow that one",
        { Standby: null } => null,
        _ => (MountError(stack, service, mount) ?? (mount.SharedVolume ? null : ServiceError(service))
            ?? PolicyError(mount.SharedVolume ? SharedVolumeSpecs.ServerSpec : service, mount.Standby))
            is { } error ? $"x-orc-standby of volume {mount.Source} {error}" : null,
    };

    public static IEnumerable<string> Errors(StackSpec stack, ClusterState state) =>
        from service in stack.Services
        from mount in service.Container.Mounts
        let error = Error(stack.Name, service, mount) ?? HiddenPartError(service, mount)
            ?? (mount.Standby is null ? null : MachineError(state, VolumeNames.OfSlot(stack.Name, service, mount, 1)!))
        where error is not null
        select $"service {service.Name}: {error}";

    public static IEnumerable<string> Warnings(StackSpec stack, ClusterState state)
    {
        var services = stack.Services.Where(each => each.Container.Mounts.Any(m => m.Standby is not null)).ToList();
        return services.Count == 0 ? [] : state.Nodes.Values.Select(Obstacle).OfType<string>().Take(NamedMost)
            .Concat(services.SelectMany(s => Warnings(stack.Name, s, state), (s, text) => $"service {s.Name}: {text}"));
    }

    private static IEnumerable<string> Warnings(string stack, ServiceSpec service, ClusterState state)
    {
        var allowed = state.Nodes.Values.Where(node => NodeRules.Suits(service, node, state.Cluster));
        if (allowed.Count(node => node.Description.KeepsStandbys) < 2)
            yield return "its volumes get no standby until a second node can run the service";
        else if (service.HasStandby() && LoneServer.Warning(state, service, [.. allowed]) is { } warning)
            yield return warning;
        if (!service.HasStandby())
            yield break;
        foreach (var mount in service.Container.Mounts.Where(m => !m.ReadOnly && DataPaths.Of(m) is not null))
            yield return $"the writable bind mount {mount.Source} has no standby, and can keep the service from a "
                + "failover; mount it read-only, or use a volume";
        foreach (var name in VolumeNames.Pinning(stack, service, 1))
            if (VolumeNames.MountsOf(stack, service, 1, name).Any() && Used(state, name) is [{ Standby: null }])
                yield return $"it stays down while its node copies volume {name} into the pool, which happens once";
    }

    // Only the leader knows the volumes of the image.
    private static string? HiddenPartError(ServiceSpec service, MountSpec mount) =>
        mount.Standby is null || DataTies.FindHiddenPart(service, mount.Target) is not { } path ? null
            : $"x-orc-standby of volume {mount.Source} would miss the files in {path}, because an anonymous volume "
                + "has them; mount the volume at that path, or another one with a standby";

    private static string? MountError(string stack, ServiceSpec service, MountSpec mount) =>
        mount.Ephemeral ? "excludes x-orc-ephemeral"
        : mount.DriverOptions.Count > 0 ? "excludes driver_opts, because such files are not on the node's disk"
        : VolumeNames.OfSlot(stack, service, mount, 1) is null ? "needs a name that is the same on each node"
        : null;

    private static string? ServiceError(ServiceSpec service) =>
        service.Mode == ServiceMode.Global ? "excludes `mode: global`, with which each node has a volume of its own"
        : service.VolumeOverlap ? "excludes x-orc-volume-overlap, because each replica ends before its successor starts"
        : service.Update?.BlueGreen == true
            ? "excludes x-orc-blue-green, because each replica ends before its successor starts" : null;

    private static string? PolicyError(ServiceSpec service, StandbyPolicy policy)
    {
        if (policy is not
            {
                MaxLossMs: 0 or (>= StandbySpecs.LossMsMin and <= StandbySpecs.DayMs),
                EveryMs: 0 or (>= StandbySpecs.EveryMsMin and <= StandbySpecs.EveryMsMax),
                KeepMs: 0 or (>= StandbySpecs.KeepMsMin and <= StandbySpecs.KeepMsMax),
            })
            return $"has a time out of range: {StandbySpecs.Describe(policy)}";
        var (leaseMs, everyMs) = (StableIdentity.LeaseMs(service), StandbySpecs.Strictest([policy]).EveryMs);
        return policy.MaxLossMs == 0 || leaseMs + everyMs + CopyingMs <= policy.MaxLossMs ? null
            : $"has max_loss {Amount.Time(policy.MaxLossMs)}, but a cut-off replica writes for {Amount.Time(leaseMs)}, "
                + $"and copies are {Amount.Time(everyMs)} apart; raise max_loss, or lower x-orc-fence-after or every";
    }

    // A volume that has its standby already is accepted, so that a broken machine blocks no update.
    private static string? MachineError(ClusterState state, string volume) => Used(state, volume) switch
    {
        [{ Standby: null } only] => state.Nodes.TryGetValue(only.NodeId, out var node) && Obstacle(node) is { } missing
            ? $"volume {volume} is on {node.Hostname}, and {missing}" : null,
        [] => state.Nodes.IsEmpty || state.Nodes.Values.Any(node => node.Description.KeepsStandbys) ? null
            : string.Join("; ", state.Nodes.Values.Select(Obstacle).Take(NamedMost)),
        [_] => null,
        var copies => SeveralCopiesError(state, state.Volumes[volume], copies),
    };

    private static string? SeveralCopiesError(ClusterState state, Volume volume, List<VolumeCopy> copies)
    {
        if (copies.Exists(copy => copy.Standby is not null && (copy.Users.Count > 0 || volume.RivalsOf(copy).Any())))
            return null;
        var rival = copies.Select(copy => DataRules.WhyNotStart(state, volume, copy))
            .FirstOrDefault(obstacle => obstacle?.Kind == DataObstacleKind.Rival);
        return rival?.ToString() ?? $"volume {volume.Name} has different files on several nodes, so it cannot have a "
            + "standby; `orc volume ls` shows which ones are used, and `orc volume rm --force --node NODE "
            + $"{volume.Name}` removes the others";
    }

    private static List<VolumeCopy> Used(ClusterState state, string volume) =>
        [.. state.Volumes.GetValueOrDefault(volume)?.Copies.Where(c => c is { LeftBehind: false, Filled: true }) ?? []];
}
