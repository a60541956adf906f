using System.Globalization;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Converts a service's spec to named texts, so that users can compare two specs. The names are those of
/// compose files.</summary>
internal static class ServiceFields
{
    /// <summary>Returns a line for every field that differs, such as "image: a -> b". If values may be secret, the line
    /// is "environment.TOKEN: changed".</summary>
    public static IReadOnlyList<string> Differences(ServiceSpec before, ServiceSpec after)
    {
        var (old, now) = (Of(before), Of(after));
        var shown = old.Keys.Union(now.Keys, StringComparer.Ordinal)
            .Select(k => (Name: k, Old: old.GetValueOrDefault(k, ""), Now: now.GetValueOrDefault(k, "")))
            .Where(f => f.Old != f.Now).Select(f => Line(f.Name, f.Old, f.Now));
        var hidden = HiddenFields.Differences(before, after).ToList();
        var nested = NestedFields.Differences(before, after, hidden);
        return [.. shown.Concat(nested).Concat(hidden).Order(StringComparer.Ordinal),
            .. SecretFields.Differences(before.Container, after.Container), .. SentMounts.Differences(before, after)];
    }

    internal static string Line(string name, string old, string now) => $"{name}: {Shown(old)} -> {Shown(now)}";

    private static string Shown(string text) => text.Length == 0 ? "(none)" : text;

    private static Dictionary<string, string> Of(ServiceSpec spec)
    {
        var fields = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["replicas"] = Text($"{spec.Replicas}"),
            ["mode"] = Mode(spec),
            ["platform"] = spec.Platform,
            ["ports"] = string.Join(", ", spec.Ports.Select(Port)),
            ["network_mode"] = spec.NetworkMode,
            ["gpus"] = spec.Container?.Gpus ?? "",
            ["gpus.driver"] = spec.Container?.GpuDriver ?? "",
            ["gpus.capabilities"] = string.Join(", ", spec.Container?.GpuCapabilities ?? []),
            ["networks"] = string.Join(", ", spec.Networks.Select(Network)),
            ["depends_on"] = string.Join(", ", spec.DependsOn.Select(Dependency)),
            ["x-orc-drain"] = ComposeValues.Marked(ComposeValues.Time(spec.DrainMs), spec.IsDefault(DefaultKeys.Drain)),
            ["x-orc-identity"] = spec.StableIdentity ? "stable" : "",
            ["x-orc-fence-after"] =
                ComposeValues.Marked(ComposeValues.Time(spec.FenceAfterMs), spec.IsDefault(DefaultKeys.Fence)),
            ["x-orc-volume-overlap"] = spec.VolumeOverlap ? "true" : "",
        };
        fields["x-orc-parallelism"] = ComposeValues.Number(spec.Job?.Parallelism ?? 0);
        fields["x-orc-deadline"] = ComposeValues.Time(spec.Job?.DeadlineMs ?? 0);
        fields["x-orc-http"] = string.Join(", ", spec.Http.Select(Route));
        fields[IsolationLevels.Key] = spec.IsolationLevel().Word() + (spec.Raised is null ? "" : " (demanded)");
        fields[IsolationLevels.EgressKey] = IsolationLevels.Describe(spec.Egress);
        fields["demanded egress"] = IsolationLevels.Describe(spec.DemandedEgress);
        PlacementFields.Add(fields, spec);
        EndpointFields.Add(fields, spec);
        AddContainer(fields, spec.Container ?? new());
        return fields;
    }

    private static void AddContainer(Dictionary<string, string> fields, ContainerSpec container)
    {
        fields["image"] = SpecDifference.PinnedImage(container);
        fields["working_dir"] = container.WorkingDir;
        fields["user"] = container.User;
        fields["hostname"] = container.Hostname;
        fields["volumes_from"] = string.Join(", ", container.VolumesFrom);
        fields["volumes without a name"] = string.Join(", ", container.UnnamedVolumes);
        fields["volumes"] = string.Join(", ", container.Mounts.Select(Mount));
        fields["stop_signal"] = container.StopSignal;
        fields["stop_grace_period"] = ComposeValues.Time(container.StopGracePeriodMs);
        fields["cap_add"] = string.Join(", ", container.CapAdd);
        fields["cap_drop"] = string.Join(", ", container.CapDrop);
        fields["read_only"] = container.ReadOnly ? "true" : "";
        fields["init"] = container.Init ? "true" : "";
        AddMachine(fields, container);
        AddRuntime(fields, container);
    }

    private static void AddMachine(Dictionary<string, string> fields, ContainerSpec container)
    {
        fields["privileged"] = container.Privileged ? "true" : "";
        fields["ulimits"] = string.Join(", ", container.Ulimits.Select(u => Text($"{u.Name}={u.Soft}:{u.Hard}")));
        fields["devices"] = string.Join(", ", container.Devices.Select(d => $"{d.Source}:{d.Target}:{d.Permissions}"));
        fields["group_add"] = string.Join(", ", container.GroupAdd);
        fields["shm_size"] = ComposeValues.Size(container.ShmSizeBytes);
        fields["extra_hosts"] = string.Join(", ", container.ExtraHosts);
        fields["dns"] = string.Join(", ", container.Dns);
        fields["dns_search"] = string.Join(", ", container.DnsSearch);
        fields["dns_opt"] = string.Join(", ", container.DnsOptions);
        fields["security_opt"] = string.Join(", ", container.SecurityOptions);
        fields["tty"] = container.Tty ? "true" : "";
        fields["stdin_open"] = container.StdinOpen ? "true" : "";
        fields["domainname"] = container.Domainname;
        fields["umask"] = container.HasUmask ? Convert.ToString(container.Umask, 8).PadLeft(4, '0') : "";
        fields["oom_score_adj"] = container.OomScoreAdj == 0 ? "" : Text($"{container.OomScoreAdj}");
        fields["pid"] = container.PidMode;
        fields["ipc"] = container.IpcMode;
        foreach (var (key, value) in container.Sysctls)
            fields[$"sysctls.{key}"] = value.Length == 0 ? "\"\"" : value;
    }

    private static void AddRuntime(Dictionary<string, string> fields, ContainerSpec container)
    {
        fields["pull_policy"] = container.PullPolicy;
        fields["cgroup"] = container.CgroupMode;
        fields["uts"] = container.UtsMode;
        fields["device_cgroup_rules"] = string.Join(", ", container.DeviceRules);
    }

    private static string Port(PortSpec port) =>
        Text($"{(port.HostIp.Length > 0 ? port.HostIp + ":" : "")}{port.Published}:{port.Target}/")
        + Ports.Name(port.Protocol)
        + (port.Mode == PortMode.Host ? " (host)" : "") + (port.Name.Length > 0 ? $" ({port.Name})" : "")
        + (port.Allow.Count > 0 ? $" for {string.Join(' ', port.Allow)}" : "");

    // Shows the first digits of the certificate's version, so that users see whether the certificate has changed.
    private static string Route(HttpRoute route) => Text($"{HttpRoutes.Name(route)} to {route.Port}")
        + (route.Ordered ? " with TLS by itself" : route.Certificate.Length > 0 ? $" with TLS by {route.Certificate}@{route.CertificateVersion[..Math.Min(8, route.CertificateVersion.Length)]}" : "");

    private static string Network(NetworkAttachment attachment)
    {
        var more = new List<string>(attachment.Aliases);
        if (attachment.NetworkId.Length > 0)
            more.Add($"called {attachment.NetworkId}");
        if (attachment.Address.Length > 0)
            more.Add($"address {attachment.Address}");
        if (attachment.InterfaceName.Length > 0)
            more.Add($"interface {attachment.InterfaceName}");
        if (attachment.HidesName)
            more.Add("without the service's name");
        if (attachment.GatewayPriority != 0)
            more.Add(Text($"gw_priority {attachment.GatewayPriority}"));
        return more.Count == 0 ? attachment.Network : $"{attachment.Network} ({string.Join(", ", more)})";
    }

    private static string Mode(ServiceSpec spec) => spec switch
    {
        { Job: not null } => $"{ComposeValues.Word(spec.Mode)}-job",
        { Mode: ServiceMode.Global } => "global",
        _ => "",
    };

    private static string Dependency(Dependency on) => $"{on.Service} ({ComposeValues.Word(on.Condition, '_')}"
        + $"{(on.Required ? "" : ", optional")}{(on.Restart ? ", restart" : "")})";

    private static string Mount(MountSpec mount) =>
        $"{(mount.Type == MountType.Tmpfs ? "tmpfs" : PrivatePaths.AsWritten(mount.Source))}:{mount.Target}"
        + $"{(mount.Subpath.Length > 0 ? "/" + mount.Subpath : "")}"
        + (mount.ReadOnly ? ":ro" : "") + (mount.TmpfsSizeBytes > 0 ? " " + Amount.Bytes(mount.TmpfsSizeBytes) : "")
        + (mount.TmpfsMode != 0 ? Text($" mode {mount.TmpfsMode}") : "") + (mount.CreateHostPath ? " create" : "")
        + (mount.Ephemeral ? " ephemeral" : "") + (mount.NoCopy ? " nocopy" : "")
        + (mount.Shared || mount.SharedVolume ? " shared" : "")
        + (mount.NoBackup ? " without backups" : "")
        + (mount.Standby is null ? "" : $" (standby: {StandbySpecs.Describe(mount.Standby)})")
        + string.Concat(mount.TmpfsOptions.Select(option => $" {option}"))
        + string.Concat(mount.KeptVolumes.OrderBy(k => k.Key).Select(k => k.Key == StableIdentity.AllSlots
            ? $" (keeps {k.Value})" : Text($" (slot {k.Key} keeps {k.Value})")))
        + (mount.Propagation.Length > 0 ? " " + mount.Propagation : "") + (mount.VolumeId.Length > 0 ? " name " + mount.VolumeId : "");

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
