using System.Globalization;
using Orchestrator.Model.Egress;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Isolating;

/// <summary>Finds the settings that would defeat the level or the egress lists of a service.</summary>
public static class IsolationConflicts
{
    private const string OpensNode = "it gives access to the node", HighId = "ids above 65535 are not mapped";
    private const string OwnKernel = "each sandbox has its own kernel";
    private const int IdMost = 65_535, SandboxMebibytes = 32;

    private static readonly string[] s_kernelCapabilities =
        ["ALL", "SYS_ADMIN", "SYS_MODULE", "SYS_RAWIO", "SYS_BOOT", "BPF", "DAC_READ_SEARCH"];

    /// <returns>The compose key of each setting, such as "pre_stop/0/privileged", and the rest of a sentence.</returns>
    public static IEnumerable<(string Key, string Problem)> Of(ServiceSpec spec)
    {
        var ofLevel = spec.IsolationLevel() == Isolation.None ? [] : With(LevelOf(spec), OfLevel(spec));
        var ofList = spec.HasEgressList() ? With(ListOf(spec), OfList(spec)) : [];
        return ofLevel.Concat(ofList).DistinctBy(conflict => conflict.Key);
    }

    /// <summary>Services that share a namespace can act for each other, so they need the same limits.</summary>
    public static IEnumerable<(string Key, string Problem)> OfLinks(ServiceSpec spec, IEnumerable<ServiceSpec> all) =>
        from link in Namespaces(spec)
        let name = SidecarLinks.OwnerIn(link.Mode)
        where name is not null
        from owner in all.Where(other => other.Name == name)
        let key = FindDifference(spec, owner)
        where key is not null
        select (link.Key, $"joins service {name}, which has another {key}; give both the same");

    internal static IEnumerable<string> Errors(ServiceSpec spec, IEnumerable<ServiceSpec> all) =>
        ValueErrors(spec.IsolationLevel(), spec.Egress)
            .Concat(Of(spec).Concat(OfLinks(spec, all)).Select(c => $"{c.Key.Replace('/', '.')} {c.Problem}"))
            .Select(error => $"service {spec.Name}: {error}");

    internal static IEnumerable<string> ValueErrors(Isolation level, EgressList? list)
    {
        if (!Enum.IsDefined(level))
            yield return $"isolation is {(int)level}; it must be {IsolationLevels.Accepted}";
        if (list?.Allowed.Count > EgressLists.EntriesMost)
            yield return $"the egress list has {list.Allowed.Count} entries; it may have {EgressLists.EntriesMost}";
        else if (list?.Allowed.FirstOrDefault(entry => EgressEntry.Error(entry) is not null) is { } bad)
            yield return $"the egress list has '{ShortText.Of(bad, 60)}'; {EgressEntry.Error(bad)}";
    }

    private static string? FindDifference(ServiceSpec spec, ServiceSpec owner)
    {
        if (spec.IsolationLevel() != owner.IsolationLevel())
            return IsolationLevels.Key;
        return Equals(spec.Egress, owner.Egress) ? null : IsolationLevels.EgressKey;
    }

    private static string LevelOf(ServiceSpec spec) => spec.Raised is null
        ? $"`{IsolationLevels.Key}: {spec.IsolationLevel().Word()}`"
        : $"the isolation {spec.IsolationLevel().Word()}, which the cluster's owner demands";

    private static string ListOf(ServiceSpec spec) =>
        spec.DemandedEgress is null ? $"`{IsolationLevels.EgressKey}`" : "the egress list of the cluster's owner";

    private static IEnumerable<(string Key, string Problem)> With(string limit, IEnumerable<Setting> settings) =>
        settings.Where(s => s.IsOn).Select(s => (s.Key, $"cannot be used with {limit}, because {s.Reason}"));

    private static IEnumerable<Setting> OfLevel(ServiceSpec spec) =>
    [
        .. OfBoth(spec),
        new Setting("devices", spec.Container.Devices.Count > 0),
        new Setting("device_cgroup_rules", spec.Container.DeviceRules.Count > 0),
        new Setting("gpus", spec.Container.Gpus.Length > 0 || spec.Reservations?.Generic.ContainsKey("gpu") == true),
        new Setting("security_opt", spec.Container.SecurityOptions.Any(Loosens), "it replaces the standard filters"),
        .. Mounts(spec, mount => mount.Propagation is "shared" or "rshared", "its mounts would appear on the node"),
        .. Mounts(spec, IsRemote, "the owners of files on NFS or SMB cannot be mapped"),
        .. Mounts(spec, IsOfKernel, "the owners of files in /dev, /proc and /sys cannot be mapped"),
        new Setting(
            "cap_add", CapabilitiesOf(spec).Any(name => name is "ALL" or "SYS_ADMIN"),
            "SYS_ADMIN exposes too much of the kernel"),
        new Setting("user", spec.Container.User.Split(':').Any(IsHighId), HighId),
        new Setting("group_add", spec.Container.GroupAdd.Any(IsHighId), HighId),
        .. spec.Container.Secrets.Select(file => new Setting(
            file.Kind == SecretKind.Config ? "configs" : "secrets", Math.Max(file.Uid, file.Gid) > IdMost, HighId)),
        .. spec.IsolationLevel() == Isolation.Sandbox ? OfSandbox(spec.Container, spec.Limits) : [],
    ];

    private static Setting[] OfSandbox(ContainerSpec container, Resources? limits) =>
    [
        new Setting(
            "mem_limit", limits?.MemoryBytes is > 0 and < SandboxMebibytes << 20,
            $"gVisor needs a memory limit of at least {SandboxMebibytes}M"),
        new Setting("pid", container.PidMode.Length > 0, OwnKernel),
        new Setting("ipc", container.IpcMode.Length > 0, OwnKernel),
        new Setting(
            "sysctls", container.Sysctls.Keys.Any(name => !name.StartsWith("net.", StringComparison.Ordinal)),
            "a sandbox has only those that begin with net."),
    ];

    private static IEnumerable<Setting> OfList(ServiceSpec spec) =>
    [
        .. OfBoth(spec),
        new Setting("cap_add", spec.IsolationLevel() == Isolation.None && CapabilitiesOf(spec).Any(RulesKernel)),
        new Setting(
            "dns",
            spec.DemandedEgress is { } list && !spec.Container.Dns.All(dns => EgressLists.AllowsNameServer(list, dns)),
            "the list lacks that server"),
    ];

    private static IEnumerable<Setting> OfBoth(ServiceSpec spec) =>
    [
        new Setting("privileged", spec.Container.Privileged),
        .. spec.Container.PostStart.Select((hook, i) => new Setting($"post_start/{i}/privileged", hook.Privileged)),
        .. spec.Container.PreStop.Select((hook, i) => new Setting($"pre_stop/{i}/privileged", hook.Privileged)),
        .. Namespaces(spec).Select(each => new Setting(each.Key, each.Mode == "host", "host is the node's namespace")),
        .. Mounts(spec, HasSocket, "the mount gives access to the Docker socket"),
    ];

    private static (string Key, string Mode)[] Namespaces(ServiceSpec spec) =>
    [
        ("network_mode", spec.NetworkMode), ("pid", spec.Container.PidMode), ("ipc", spec.Container.IpcMode),
        ("uts", spec.Container.UtsMode), ("cgroup", spec.Container.CgroupMode),
    ];

    private static IEnumerable<Setting> Mounts(ServiceSpec spec, Func<MountSpec, bool> isOn, string reason) =>
        spec.Container.Mounts.Where(isOn).Select(mount => new Setting("volumes", true, $"{reason} ({mount.Target})"));

    private static bool HasSocket(MountSpec mount)
    {
        var source = mount.Type == MountType.Bind ? mount.Source : mount.DriverOptions.GetValueOrDefault("device", "");
        if (!source.StartsWith('/'))
            return false;
        var path = DataPaths.Normalize($"{source}/{mount.Subpath}");
        return path is "/" or "/run" or "/var/run" or "/run/orchestrator" or "/var/run/orchestrator"
            || path.EndsWith("/docker.sock", StringComparison.Ordinal);
    }

    // A profile of its own can allow as much as "unconfined".
    private static bool Loosens(string option) => !option.StartsWith("no-new-privileges", StringComparison.Ordinal);

    private static bool RulesKernel(string capability) => s_kernelCapabilities.Contains(capability);

    private static IEnumerable<string> CapabilitiesOf(ServiceSpec spec) =>
        spec.Container.CapAdd.Select(name => name.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal));

    private static bool IsHighId(string id) =>
        long.TryParse(id, CultureInfo.InvariantCulture, out var number) && number > IdMost;

    private static bool IsOfKernel(MountSpec mount) => mount.Type == MountType.Bind
        && DataPaths.Normalize(mount.Source).Split('/') is ["", "dev" or "proc" or "sys", ..];

    private static bool IsRemote(MountSpec mount) =>
        mount.DriverOptions.GetValueOrDefault("type") is "nfs" or "nfs4" or "cifs" or "smb3";

    private readonly record struct Setting(string Key, bool IsOn, string Reason = OpensNode);
}
