using System.Globalization;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Isolating;

/// <summary>Finds the settings of <see cref="LevelTable"/> in a spec.</summary>
internal static class SettingUses
{
    private const int MaxId = 65_535;

    public static IEnumerable<SettingUse> If(string key, bool isSet) => isSet ? [new SettingUse(key)] : [];

    public static IEnumerable<SettingUse> Privileges(ServiceSpec spec) =>
    [
        .. If("privileged", spec.Container.Privileged),
        .. spec.Container.PostStart.SelectMany((hook, i) => If($"post_start/{i}/privileged", hook.Privileged)),
        .. spec.Container.PreStop.SelectMany((hook, i) => If($"pre_stop/{i}/privileged", hook.Privileged)),
    ];

    public static IEnumerable<SettingUse> Devices(ServiceSpec spec) =>
    [
        .. If("devices", spec.Container.Devices.Count > 0),
        .. If("device_cgroup_rules", spec.Container.DeviceRules.Count > 0),
        .. If("gpus", spec.Container.Gpus.Length > 0 || spec.Reservations?.Generic.ContainsKey("gpu") == true),
    ];

    public static IEnumerable<SettingUse> HighIds(ServiceSpec spec) =>
    [
        .. If("user", spec.Container.User.Split(':').Any(IsHighId)),
        .. If("group_add", spec.Container.GroupAdd.Any(IsHighId)),
        .. spec.Container.Secrets.SelectMany(file =>
            If(file.Kind == SecretKind.Config ? "configs" : "secrets", Math.Max(file.Uid, file.Gid) > MaxId)),
    ];

    public static IEnumerable<SettingUse> Mounts(ServiceSpec spec, Func<MountSpec, bool> isMeant) =>
        spec.Container.Mounts.Where(isMeant).Select(mount => new SettingUse("volumes", mount.Target));

    public static IEnumerable<SettingUse> Ulimits(ServiceSpec spec, params string[] names) => spec.Container.Ulimits
        .Select(limit => limit.Name).Intersect(names).Select(name => new SettingUse("ulimits", name));

    public static (string Key, string Mode)[] Namespaces(ServiceSpec spec) =>
    [
        ("network_mode", spec.NetworkMode), ("pid", spec.Container.PidMode), ("ipc", spec.Container.IpcMode),
        ("uts", spec.Container.UtsMode), ("cgroup", spec.Container.CgroupMode),
    ];

    public static bool HasSocket(MountSpec mount)
    {
        var source = mount.Type == MountType.Bind ? mount.Source : mount.DriverOptions.GetValueOrDefault("device", "");
        if (!source.StartsWith('/'))
            return false;
        var path = DataPaths.Normalize($"{source}/{mount.Subpath}");
        return path is "/" or "/run" or "/var/run" or "/run/orchestrator" or "/var/run/orchestrator"
            || path.EndsWith("/docker.sock", StringComparison.Ordinal);
    }

    // A profile of its own can allow as much as "unconfined".
    public static bool Loosens(string option) => !option.StartsWith("no-new-privileges", StringComparison.Ordinal);

    public static IEnumerable<string> CapabilitiesOf(ServiceSpec spec) =>
        spec.Container.CapAdd.Select(name => name.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal));

    private static bool IsHighId(string id) =>
        long.TryParse(id, CultureInfo.InvariantCulture, out var number) && number > MaxId;

    public static bool IsOfKernel(MountSpec mount) => mount.Type == MountType.Bind
        && DataPaths.Normalize(mount.Source).Split('/') is ["", "dev" or "proc" or "sys", ..];

    public static bool IsRemote(MountSpec mount) =>
        mount.SharedVolume || mount.DriverOptions.GetValueOrDefault("type") is "nfs" or "nfs4" or "cifs" or "smb3";
}
