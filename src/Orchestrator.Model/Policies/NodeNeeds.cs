using System.Text.RegularExpressions;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Policies;

/// <summary>Finds the settings of a service that give it power over its node.</summary>
public static partial class NodeNeeds
{
    private const int FirstFreePort = 1024, UsualCpuShares = 1024, UsualDiskWeight = 500;

    /// <summary>Each container has these capabilities, and files add them again after `cap_drop: [ALL]`.</summary>
    public static IReadOnlyList<string> UsualCapabilities { get; } =
    [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW",
        "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    ];

    public static IEnumerable<Need> Of(string stack, ServiceSpec service) => service.Container is not { } container ? []
        :
        [
            .. Switches(service, container).Where(s => s.IsOn).Select(s => s.Need), .. Lists(service, container),
            .. container.Mounts.SelectMany(mount => Of(stack, mount)), .. OfLog(container.Log),
        ];

    /// <summary>Returns the needs of the running replicas whose namespaces a sidecar joins, also through others. They
    /// may be of any version.</summary>
    public static IEnumerable<Need> OfJoined(ClusterState state, string stack, ServiceSpec sidecar) =>
        JoinedBy(state, stack, sidecar).SelectMany(owner => Of(stack, owner).Where(need => need.OpensNode)
            .Select(need => need with { Field = $"{need.Field} of service {owner.Name}" }));

    internal static IEnumerable<ServiceSpec> JoinedBy(ClusterState state, string stack, ServiceSpec sidecar)
    {
        List<ServiceSpec> joined = [sidecar];
        for (var i = 0; i < joined.Count; i++)
            joined.AddRange(OwnersOf(state, stack, joined[i]).Except(joined).ToList());
        return joined.Skip(1);
    }

    private static IEnumerable<ServiceSpec> OwnersOf(ClusterState state, string stack, ServiceSpec sidecar) =>
        SidecarLinks.OwnersOf(sidecar).SelectMany(owner => state.ReplicasOf(ServiceIds.Of(stack, owner)).All)
            .Where(replica => replica.IsLive()).Select(replica => replica.Spec);

    internal static IEnumerable<Need> OfDriver(IReadOnlyDictionary<string, string> options)
    {
        var (type, device, flags) = (Get("type"), Get("device"), Get("o").Split(',', StringSplitOptions.TrimEntries));
        if (options.Count == 0 || (type == "tmpfs" && flags.All(flag => PlainTmpfsFlag().IsMatch(flag))))
            return [];
        // A placeholder could become any option.
        if (TextTemplate.IsTemplate(type + Get("o"))
            || flags.Any(f => f is "remount" or "move" or "shared" or "rshared"))
            return [new("driver_opts", "privileged")];
        return flags.Any(flag => flag.Contains("bind", StringComparison.OrdinalIgnoreCase))
            ? [new("driver_opts", "path", device)] : [new("driver_opts", "mount", $"{type}:{device}")];

        string Get(string key) => options.GetValueOrDefault(key, "");
    }

    private static (bool IsOn, Need Need)[] Switches(ServiceSpec service, ContainerSpec container) =>
    [
        (container.Privileged, new("privileged", "privileged")),
        .. container.NamedHooks().Select(h => (h.Hook.Privileged, new Need($"{h.Name}.privileged", "privileged"))),
        (!IsOwn(service.NetworkMode), new("network_mode", "namespace", "network")),
        (!IsOwn(container.PidMode), new("pid", "namespace", "pid")),
        (!IsOwn(container.IpcMode), new("ipc", "namespace", "ipc")),
        (!IsOwn(container.UtsMode), new("uts", "namespace", "uts")),
        (!IsOwn(container.CgroupMode), new("cgroup", "namespace", "cgroup")),
        (container.SecurityOptions.Any(option => !Tightens(option)), new("security_opt", "unconfined")),
        (container.Sysctls.Keys.Any(name => !NamespacedSysctl().IsMatch(name)), new("sysctls", "privileged")),
        (container.Gpus.Length > 0, new("gpus", "device", "gpu")),
        (service.Priority > 0 || service.Preempts, new("x-orc-priority", "priority")),
        (container.OomScoreAdj < 0, new("oom_score_adj", "priority")),
        (container.Ulimits.Any(limit => SchedulingLimit().IsMatch(limit.Name)), new("ulimits", "priority")),
        (IsFavoured(service.Limits) || IsFavoured(service.Reservations), new("cpu_shares or blkio_config", "priority")),
    ];

    private static IEnumerable<Need> Lists(ServiceSpec service, ContainerSpec container) =>
    [
        .. container.CapAdd.Where(name => !IsUsual(name)).Select(name => new Need("cap_add", "cap", name)),
        .. container.Devices.Select(device => new Need("devices", "device", device.Source)),
        .. container.Dns.Where(server => !IsOnInternet(server)).Select(server => new Need("dns", "url", server)),
        .. container.DeviceRules.Select(rule => new Need("device_cgroup_rules", "device", rule)),
        .. (service.Reservations?.Generic.Keys ?? []).Select(name => new Need("reservations", "device", name)),
        .. service.Ports.Where(port => port.Published is > 0 and < FirstFreePort or ClusterPorts.Images)
            .Select(port => new Need("ports", "port", $"{port.Published}")),
    ];

    // The agent sends the lines as root, from the node's network. They could forge its logs, or talk to its sockets.
    private static IEnumerable<Need> OfLog(LogOptions? log)
    {
        if (log is not { Driver.Length: > 0 } || LogDrivers.FindReceiver(log) is not { } receiver)
            yield break;
        yield return receiver.Host.Length > 0 ? new Need("logging", "url", receiver.Host)
            : OfPath(receiver.LocalPath, isReadOnly: false) with { Field = "logging" };
        if (log.Option(LogDrivers.Authority) is { Length: > 0 } path)
            yield return OfPath(path, isReadOnly: true) with { Field = "logging" };
    }

    private static IEnumerable<Need> Of(string stack, MountSpec mount)
    {
        foreach (var need in OfDriver(mount.DriverOptions))
            yield return need;
        if (mount.Propagation is not ("" or "private" or "rprivate" or "slave" or "rslave"))
            yield return new("volumes: propagation", "privileged");
        if (PrivateFiles.IsPrivate(stack, mount))
            yield break;
        if (mount.Type is not (MountType.Volume or MountType.Tmpfs))
            yield return OfPath($"{mount.Source}/{mount.Subpath}", mount.ReadOnly);
        if (mount.Files is { } files)
            yield return OfPath(files.Path, PrivateFiles.IsReadOnly(files.Delivery));
    }

    public static Need OfPath(string path, bool isReadOnly) =>
        new("volumes", isReadOnly ? "read-path" : "path", DataPaths.Normalize(path));

    // The agent asks these servers from the node's own network, which leads to all containers and to its loopback.
    private static bool IsOnInternet(string server) =>
        (PlainIpv4().IsMatch(server) && WorkerPaths.IsPublic(server)) || GlobalIpv6().IsMatch(server);

    private static bool IsUsual(string capability) => UsualCapabilities.Contains(Permits.NameCapability(capability));

    private static bool IsOwn(string mode) =>
        mode is "" or "none" or SidecarLinks.Shareable || SidecarLinks.OwnerIn(mode) is not null;

    private static bool Tightens(string option) =>
        option is "no-new-privileges" or "no-new-privileges:true" or "no-new-privileges=true";

    private static bool IsFavoured(Resources? resources) =>
        resources is { CpuShares: < 0 or > UsualCpuShares } or { BlkioWeight: < 0 or > UsualDiskWeight };

    [GeneratedRegex(@"^(?:|noexec|nosuid|nodev|noatime|r[ow]|(?:size|uid|gid|mode|nr_inodes)=[0-9]+[kmgKMG%]?)\z")]
    private static partial Regex PlainTmpfsFlag();

    [GeneratedRegex(@"^(?:(?:net|fs\.mqueue)(?:\.[\w-]+)+|kernel\.(?:shm|msg|sem)\w*)\z")]
    private static partial Regex NamespacedSysctl();

    [GeneratedRegex(@"^[1-9][0-9]*(?:\.(?:0|[1-9][0-9]*)){3}\z")]
    private static partial Regex PlainIpv4();

    [GeneratedRegex(@"^[23][0-9a-fA-F]{3}:[0-9a-fA-F:]+\z")]
    private static partial Regex GlobalIpv6();

    [GeneratedRegex("rtprio|nice", RegexOptions.IgnoreCase)]
    private static partial Regex SchedulingLimit();
}
