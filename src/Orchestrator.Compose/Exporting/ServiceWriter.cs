using Orchestrator.Compose.Services;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;
using static Orchestrator.Compose.Exporting.Nodes;

namespace Orchestrator.Compose.Exporting;

/// <summary>Writes the keys of a service, with the most often edited ones first.</summary>
internal static class ServiceWriter
{
    public static Section Write(ServiceSpec spec, ShortStack stack)
    {
        var container = spec.Container;
        return new Section
        {
            Program(spec, container),
            { "ports", PortWriter.Write(spec.Ports) },
            { "x-orc-http", List(spec.Http.Select(RouteWriter.Write)) },
            Networking(spec, container),
            MountWriter.Write(container, stack.Spec),
            { "depends_on", NamesOrMap(spec.DependsOn, dependency => dependency.Service, Dependency) },
            { "pre_start", List(stack.StepsOf(spec.Name).Select(step => Hook(step.Hook, step.Image))) },
            { "post_start", List(container.PostStart.Select(hook => Hook(hook, ""))) },
            { "pre_stop", List(container.PreStop.Select(hook => Hook(hook, ""))) },
            HealthWriter.Write(container),
            { "stop_signal", container.StopSignal },
            { "stop_grace_period", Time(container.StopGracePeriodMs) },
            { "x-orc-drain", stack.Writes(spec, DefaultKeys.Drain) ? TimeOrZero(spec.DrainMs) : Time(spec.DrainMs) },
            Isolation(container),
            Kernel(container, spec.Limits ?? new Resources()),
            { "logging", Logging(container.Log ?? new LogOptions()) },
            { "labels", Map(container.Labels) },
            { "annotations", Map(container.Annotations) },
            DeployWriter.Write(spec, stack),
        };
    }

    private static Section Program(ServiceSpec spec, ContainerSpec container) => new Section
    {
        { "image", container.Image },
        { "platform", spec.Platform },
        { "pull_policy", container.PullPolicy },
        { "x-orc-update", spec.AutoUpdate is { } update ? AutoUpdate(update) : null },
        { "x-orc-sleep", spec.StaysAwake ? False : Sleep(spec.Sleep) },
        { "entrypoint", Words(container.Entrypoint, container.EntrypointSet) },
        { "command", Words(container.Command, container.CommandSet) },
        { "working_dir", container.WorkingDir },
        { "user", container.User },
        { "group_add", Several(container.GroupAdd) },
        { "init", container.Init },
        { "tty", container.Tty },
        { "stdin_open", container.StdinOpen },
        { "environment", Map(container.Environment) },
        { SecretEnvironment.Key, Map(container.SecretEnvironment) },
    };

    private static YamlNode AutoUpdate(AutoUpdate update) => new Section
    {
        { "min_age", If(update.HasMinAgeMs, TimeOrZero(update.MinAgeMs)) },
        { "every", Time(update.EveryMs) },
        { "window", update.Window },
        { "time_zone", update.TimeZone },
        { "rehearse", update.Rehearse },
    }.OrTrue;

    private static YamlNode? Sleep(SleepSpec? sleep) => sleep is null ? null : new Section
    {
        { "after", Time(sleep.AfterMs) },
        { "timeout", Time(sleep.TimeoutMs) },
        { "queue", sleep.Queue },
        { "cpu", Percent(sleep.CpuPercent) },
        { "ignore", Several(sleep.Ignore) },
        { "with", Several(sleep.With) },
    }.OrTrue;

    private static Section Networking(ServiceSpec spec, ContainerSpec container) => new Section
    {
        { "network_mode", spec.NetworkMode },
        {
            "networks",
            spec.Networks is [{ Network: NetworkReader.Default } only] && Attachment(only).IsEmpty
                ? null : NamesOrMap(spec.Networks, joined => joined.Network, Attachment)
        },
        { "hostname", container.Hostname },
        { "domainname", container.Domainname },
        { "extra_hosts", List(container.ExtraHosts) },
        { "dns", Several(container.Dns) },
        { "dns_search", Several(container.DnsSearch) },
        { "dns_opt", Several(container.DnsOptions) },
        { "x-orc-allow", spec.Allow is { } callers ? Line(callers.Services) : null },
        { "x-orc-egress", spec.Egress is { } egress ? List(egress.Allowed) ?? Line([]) : null },
        { "x-orc-prefer", If(spec.PreferLocal, "local") },
        { "x-orc-sticky", If(spec.Sticky, "client") },
    };

    private static Section Attachment(NetworkAttachment joined) => new Section
    {
        { "aliases", Several(joined.Aliases) },
        { "ipv4_address", joined.Address },
        { "interface_name", joined.InterfaceName },
        { "gw_priority", joined.GatewayPriority },
        { "use_service_name_alias", joined.HidesName ? False : null },
    };

    private static Section Dependency(Dependency dependency) => new Section
    {
        {
            "condition", dependency switch
            {
                { Condition: DependencyCondition.ServiceHealthy } => "service_healthy",
                { Condition: DependencyCondition.ServiceCompletedSuccessfully } => "service_completed_successfully",
                _ => If(dependency.Restart || !dependency.Required, "service_started"),
            }
        },
        { "restart", dependency.Restart },
        { "required", dependency.Required ? null : False },
    };

    private static YamlMapping Hook(Hook hook, string image) => new Section
    {
        { "image", image },
        { "command", Words(hook.Command) },
        { "user", hook.User },
        { "working_dir", hook.WorkingDir },
        { "privileged", hook.Privileged },
        { "environment", Map(hook.Environment) },
    }.Node;

    private static Section Isolation(ContainerSpec container) => new Section
    {
        { "x-orc-isolation", If(container.Isolation != default, container.Isolation.Word()) },
        { "read_only", container.ReadOnly },
        { "privileged", container.Privileged },
        { "cap_add", Several(container.CapAdd) },
        { "cap_drop", Several(container.CapDrop) },
        { "security_opt", List(container.SecurityOptions) },
        { "pid", container.PidMode },
        { "ipc", If(container.IpcMode != SidecarLinks.Shareable, container.IpcMode) },
        { "uts", container.UtsMode },
        { "cgroup", container.CgroupMode },
        { "devices", List(container.Devices.Select(Device)) },
        { "device_cgroup_rules", List(container.DeviceRules) },
        { "gpus", Gpus(container) },
    };

    private static YamlNode Device(Device device)
    {
        var (target, permissions) =
            (If(device.Target != device.Source, device.Target), If(device.Permissions != "rwm", device.Permissions));
        return (device.Source + target).Contains(':') && !GpuAsks.IsCdiName(device.Source)
            ? new Section { { "source", device.Source }, { "target", target }, { "permissions", permissions } }.Node
            : Text(string.Join(':', new[] { device.Source, target, permissions }.Where(part => part.Length > 0)));
    }

    private static YamlNode? Gpus(ContainerSpec container)
    {
        if (container is { Gpus: "" or GpuAsks.All, GpuCapabilities.Count: 0 })
            return container.Gpus.Length > 0 ? Text(container.Gpus) : null;
        return List(container.GpuEntries().Select(entry => new Section
        {
            { "driver", If(entry == GpuAsks.Any, container.GpuDriver) },
            { "count", entry switch { GpuAsks.Any => "1", GpuAsks.All => entry, _ => "" } },
            { "device_ids", entry is GpuAsks.Any or GpuAsks.All ? null : Line([entry]) },
            { "capabilities", Line(container.GpuCapabilities) },
        }.Node));
    }

    private static Section Kernel(ContainerSpec container, Resources limits) => new Section
    {
        { "sysctls", Map(container.Sysctls) },
        { "ulimits", Map(container.Ulimits, limit => limit.Name, Ulimit) },
        { "shm_size", Size(container.ShmSizeBytes) },
        { "oom_score_adj", container.OomScoreAdj },
        { "umask", If(container.HasUmask, "0" + Convert.ToString(container.Umask, 8).PadLeft(3, '0')) },
        { "memswap_limit", Size(limits.MemorySwapBytes) },
        { "cpuset", limits.CpusetCpus },
        { "cpu_shares", limits.CpuShares },
        { "blkio_config", new Section { { "weight", limits.BlkioWeight } } },
    };

    private static YamlNode Ulimit(Ulimit limit) => limit.Soft == limit.Hard ? Number(limit.Soft)
        : new Section { { "soft", Number(limit.Soft) }, { "hard", Number(limit.Hard) } }.Node;

    private static Section Logging(LogOptions log) =>
        new Section { { "driver", log.Discards ? "none" : log.Driver }, { "options", LogFiles(log) } };

    private static Section LogFiles(LogOptions log)
    {
        var options = new Section
        {
            { "max-size", Size(log.MaxSizeBytes) }, { "max-file", If(log.MaxFiles > 0, Invariant($"{log.MaxFiles}")) },
        };
        foreach (var key in LogDrivers.Keys)
            options.Add(key, log.Option(key));
        return options;
    }
}
