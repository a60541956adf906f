using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Specs;

/// <summary>Finds the bind mounts that may hold data. The cluster treats the path of a writable one as the name of a
/// volume, so that placement, moves and backups follow the same rules.</summary>
public static class DataPaths
{
    /// <summary>The directory of the nodes below which the stacks of Git sources have their relative paths.</summary>
    public const string GitRoot = "/srv/orc-git";

    /// <summary>The same for stacks that are applied as text, as in the dashboard, or from /tmp.</summary>
    public const string TextRoot = "/srv/orc-stacks";

    // Every machine has its own content below these directories, and no service keeps data there.
    private static readonly string[] s_systemTrees =
    [
        "/dev", "/proc", "/sys", "/run", "/var/run", "/var/lock", "/boot", "/bin", "/sbin", "/lib", "/lib32", "/lib64",
        "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/include", "/usr/local/bin",
        "/usr/share/zoneinfo", "/usr/share/fonts", "/usr/share/ca-certificates", "/etc/ssl/certs", "/etc/pki",
        "/var/log/journal", "/var/lib/dbus", "/var/lib/docker/containers", "/tmp/.X11-unix",
    ];

    // Services may keep data below these paths, but the paths themselves belong to the machine.
    private static readonly string[] s_systemPaths =
    [
        "/", "/etc", "/usr", "/usr/share", "/usr/src", "/var", "/var/lib", "/var/log", "/tmp", "/var/tmp",
        "/var/lib/docker", "/var/lib/docker/volumes", "/var/lib/orchestrator", "/etc/ssl", "/etc/localtime",
        "/etc/timezone", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf", "/etc/machine-id", "/etc/os-release",
        "/etc/passwd", "/etc/group", "/etc/shadow",
    ];

    /// <summary>Returns whether the name of a volume is the path of a bind mount.</summary>
    public static bool IsPath(string volume) => volume.StartsWith('/');

    public static string Normalize(string path) =>
        "/" + string.Join('/', path.Split('/', StringSplitOptions.RemoveEmptyEntries).Where(part => part != "."));

    /// <summary>Returns whether a normalized path may hold the data of a service.</summary>
    public static bool MayHoldData(string path) => !s_systemPaths.Contains(path)
        && !s_systemTrees.Any(tree => IsWithin(path, tree)) && !path.EndsWith(".sock", StringComparison.Ordinal);

    public static bool IsWithin(string path, string directory) => path.StartsWith(directory, StringComparison.Ordinal)
        && (path.Length == directory.Length || path[directory.Length] == '/' || directory.EndsWith('/'));

    /// <summary>Returns whether a path of the nodes is that of a Git source's repository, or lies within it.</summary>
    public static bool IsInRepository(string path) =>
        IsWithin(Normalize(path), $"{GitRoot}/") && !path.Split('/').Contains("..");

    /// <summary>Returns whether the cluster has chosen a path. Its files come from Git or from a text, which know no
    /// owners.</summary>
    public static bool IsChosenByCluster(string path) =>
        IsInRepository(path) || (IsWithin(Normalize(path), $"{TextRoot}/") && !path.Split('/').Contains(".."));

    /// <param name="path">A path of the nodes.</param>
    /// <param name="home">The directory at which the relative paths of a project begin; empty if it has none.</param>
    public static bool IsInProject(string path, string home) =>
        home.Length > 0 && IsWithin(Normalize(path), home) && !path.Split('/').Contains("..");

    public static bool Overlap(string one, string other) => IsWithin(one, other) || IsWithin(other, one);

    /// <summary>Returns where the files of a mount are. Placement, backups and findings all follow from it.</summary>
    public static MountKind KindOf(this MountSpec mount) => mount.Type switch
    {
        MountType.Bind when !MayHoldData(Normalize(mount.Source)) => MountKind.OfMachine,
        MountType.Bind => mount.Shared ? MountKind.SharedPath : MountKind.Path,
        MountType.Volume => KindOfVolume(mount),
        _ => MountKind.Memory,
    };

    /// <summary>Returns the path of a mount without placeholders, or null if the mount holds no data of one
    /// node.</summary>
    public static string? Of(MountSpec mount) => mount.KindOf() == MountKind.Path ? Normalize(mount.Source) : null;

    /// <summary>Returns the directory of the node that a volume with <c>o: bind</c> shows, or null.</summary>
    public static string? DeviceOf(MountSpec mount) => mount.DriverOptions.Count > 0
        && mount.DriverOptions.GetValueOrDefault("o", "").Split(',').Any(option => option is "bind" or "rbind")
            ? Normalize(mount.DriverOptions.GetValueOrDefault("device", "")) : null;

    /// <summary>Returns the path under which the cluster records the files of a bind mount or a bound volume.</summary>
    public static string? RecordOf(MountSpec mount) =>
        mount.KindOf() == MountKind.BoundVolume ? DeviceOf(mount) : Of(mount);

    /// <summary>Returns the path of a slot's mount. A placeholder for the node or the replica gives null, because
    /// such a path is new for each of them.</summary>
    internal static string? Of(string stack, ServiceSpec spec, MountSpec mount, int slot) =>
        Fill(Of(mount), stack, spec, slot);

    /// <param name="level">A format level. Those before the sixth know no bound volumes.</param>
    internal static IEnumerable<string> Written(
        string stack, ServiceSpec spec, int slot, int level = FormatLevel.Newest) =>
        Paths(stack, spec, slot, readOnlyToo: false, boundToo: level >= FormatLevel.Sixth);

    /// <summary>Returns the written paths of bind mounts, without those of bound volumes.</summary>
    internal static IEnumerable<string> WrittenBinds(string stack, ServiceSpec spec, int slot) =>
        Paths(stack, spec, slot, readOnlyToo: false, boundToo: false);

    /// <summary>Returns the paths whose moves concern the replica. A global service that only reads a path is not
    /// concerned, because it reads that of each node.</summary>
    internal static IEnumerable<string> Used(
        string stack, ServiceSpec spec, int slot, int level = FormatLevel.Newest) =>
        Paths(stack, spec, slot, readOnlyToo: spec.Mode != ServiceMode.Global, boundToo: level >= FormatLevel.Sixth);

    /// <summary>Returns the paths that other services of the stack write, and of which the replica mounts the whole, a
    /// part or a parent. The replica must run where these files are.</summary>
    internal static IReadOnlyList<string> Joined(StackSpec? stack, ServiceSpec spec, int slot)
    {
        if (stack is null || spec.Mode == ServiceMode.Global
            || Used(stack.Name, spec, slot).ToList() is not [_, ..] own)
            return [];
        return
        [
            .. stack.Services.SelectMany(other => Written(stack.Name, other, NearestSlot(other, slot)))
                .Except(Written(stack.Name, spec, slot)).Where(path => own.Exists(mine => Overlap(mine, path))),
        ];
    }

    /// <summary>Returns the slot of a service that works together with this slot of another service.</summary>
    internal static int NearestSlot(ServiceSpec spec, int slot) => Math.Clamp(spec.Replicas, 1, Math.Max(1, slot));

    internal static bool HasBlockDevice(MountSpec mount) =>
        mount.DriverOptions.GetValueOrDefault("device") is ['/', not '/', ..];

    private static MountKind KindOfVolume(MountSpec mount)
    {
        if (mount.DriverOptions.GetValueOrDefault("type") == "tmpfs")
            return MountKind.Memory;
        if (mount.Ephemeral || mount.DriverOptions.Count == 0)
            return mount.Ephemeral ? MountKind.Ephemeral : MountKind.Volume;
        if (DeviceOf(mount) is { } path)
            return MayHoldData(path) ? MountKind.BoundVolume : MountKind.OfMachine;
        return HasBlockDevice(mount) && !mount.Shared ? MountKind.BlockDevice : MountKind.RemoteVolume;
    }

    private static IEnumerable<string> Paths(
        string stack, ServiceSpec spec, int slot, bool readOnlyToo, bool boundToo) =>
        (spec.Container?.Mounts ?? []).Where(mount => readOnlyToo || !mount.ReadOnly)
            .Select(mount => Fill(boundToo ? RecordOf(mount) : Of(mount), stack, spec, slot))
            .OfType<string>().Distinct(StringComparer.Ordinal);

    internal static string? Fill(string? path, string stack, ServiceSpec spec, int slot) =>
        path is not null && TextTemplate.IsTemplate(path)
            ? new TemplateValues(stack, spec.Name, spec, slot).Fill(path) : path;
}
