using System.Globalization;

namespace Orchestrator.Model.Specs;

/// <summary>Implements <c>x-orc-identity: stable</c>. Each slot, which is the numbered place of a replica such as db.1,
/// keeps its host name and volumes when its replica is replaced. Two replicas of a slot never run at once.</summary>
public static class StableIdentity
{
    public const long FenceAfterMsMin = 10_000, FenceAfterMsMax = 86_400_000;

    /// <summary>The key in <see cref="MountSpec.KeptVolumes"/> for the slots that have none of their own.</summary>
    public const int AllSlots = 0;

    private const long FenceAfterMsDefault = 20_000, GraceMsDefault = 10_000, GraceMsMin = 500;

    // After the lease of a replica has ended, the leader waits for this time before it replaces the replica. A busy
    // machine may kill the replica late, and a large process takes a moment to end.
    private const long MarginMs = 3000;

    // The clocks of two machines do not run at exactly the same speed. So the leader waits longer than the lease, by a
    // thousandth of it, before it replaces the replica.
    private const int DriftShare = 1000;

    /// <summary>A node without contact to the servers begins to stop the replica after this time.</summary>
    public static long FenceAfterMs(ServiceSpec spec) => spec.FenceAfterMs > 0 ? spec.FenceAfterMs
        : Math.Clamp(LeaseBudgetMs(spec) - GraceMs(spec), FenceAfterMsMin, FenceAfterMsDefault);

    /// <summary>The lease of a replica. If the node had no contact to the servers for this time, the replica is killed,
    /// even if the agent does not run.</summary>
    public static long LeaseMs(ServiceSpec spec) =>
        FenceAfterMs(spec) + Math.Min(GraceMs(spec), Math.Max(GraceMsMin, LeaseBudgetMs(spec) - FenceAfterMs(spec)));

    // A cut-off replica writes until its lease ends, and a failover loses these writes. So the lease gets one half of
    // the allowed loss, and the lag of the standby gets the other.
    private static long LeaseBudgetMs(ServiceSpec spec) => (spec.MaxLossMs() ?? long.MaxValue) / 2;

    /// <summary>The time between the stop signal and the kill.</summary>
    public static long GraceMs(ServiceSpec spec) => spec.Container?.StopGracePeriodMs is > 0 and var grace ? grace : GraceMsDefault;

    /// <summary>After a node was silent for this time, the leader knows that the replica does not run there any more.
    /// The node must stop it when its lease is over. The time includes a margin for inaccurate clocks.</summary>
    public static long GoneAfterMs(ServiceSpec spec) => LeaseMs(spec) + MarginMs + LeaseMs(spec) / DriftShare;

    /// <summary>Returns the slot's host name, such as "db-1". The name also resolves in DNS.</summary>
    public static string HostnameOf(string service, int slot) => string.Create(CultureInfo.InvariantCulture, $"{service}-{slot}");

    /// <summary>Returns the name of a replica for users, such as "db.1".</summary>
    public static string NameOf(Replica replica) => string.Create(CultureInfo.InvariantCulture, $"{replica.Service}.{replica.Slot}");

    /// <summary>Returns the spec that the slot's replica runs. It has a host name and volumes of its own, such as
    /// "data.1". Without a stable identity, only the volumes that the slot has kept differ.</summary>
    public static ServiceSpec SpecOf(ServiceSpec spec, int slot)
    {
        if (spec.Container is null || !(spec.StableIdentity || spec.Container.Mounts.Any(m => m.KeptVolumes.Count > 0)))
            return spec;
        var own = spec.Clone();
        if (own is { StableIdentity: true, NetworkMode: not "host" }
            && own.Container is { Hostname.Length: 0, UtsMode.Length: 0 })
            own.Container.Hostname = HostnameOf(spec.Name, slot);
        for (var i = 0; i < own.Container.Mounts.Count; i++)
            own.Container.Mounts[i] = MountOf(spec, own.Container.Mounts[i], slot);
        return own;
    }

    /// <summary>
    /// Reverts <see cref="SpecOf"/>: returns a copy of the spec in which the names of volumes do not contain the slot.
    /// </summary>
    public static ServiceSpec WithoutSlot(ServiceSpec own, int slot)
    {
        var spec = own.Clone();
        var ending = string.Create(CultureInfo.InvariantCulture, $".{slot}");
        foreach (var mount in spec.Container?.Mounts.Where(m => MountOf(own, m, slot) != m) ?? [])
            (mount.Source, mount.VolumeId) = (Without(mount.Source, ending), Without(mount.VolumeId, ending));
        return spec;
    }

    private static string Without(string name, string ending) =>
        name.EndsWith(ending, StringComparison.Ordinal) ? name[..^ending.Length] : name;

    /// <summary>Returns a mount of the spec with the slot's own volume.</summary>
    public static MountSpec MountOf(ServiceSpec spec, MountSpec mount, int slot)
    {
        if (mount.KeptVolumes.TryGetValue(slot, out var kept) || mount.KeptVolumes.TryGetValue(AllSlots, out kept))
        {
            var earlier = new MountSpec(mount) { Source = kept, External = true, VolumeId = "" };
            earlier.KeptVolumes.Clear();
            return earlier;
        }
        // Each slot gets its own volume, unless the file says that all have the same one. Users choose the names of
        // external volumes, and driver options would mount the same data for each slot.
        if (!spec.StableIdentity || mount.SharedVolume
            || mount is not { Type: MountType.Volume, External: false, Source.Length: > 0, DriverOptions.Count: 0 })
            return mount;
        var own = mount.Clone();
        own.Source = string.Create(CultureInfo.InvariantCulture, $"{mount.Source}.{slot}");
        if (mount.VolumeId.Length > 0)
            own.VolumeId = string.Create(CultureInfo.InvariantCulture, $"{mount.VolumeId}.{slot}");
        return own;
    }
}
