using System.Globalization;
using Orchestrator.Linux;
using Orchestrator.Oci.Runtime;

namespace Orchestrator.Engine.Containers;

/// <summary>A device of this machine that a container gets.</summary>
/// <param name="Node">The device file to create in the container.</param>
/// <param name="Rule">The cgroup rule that allows the container to use the device.</param>
internal sealed record HostDevice(DeviceConfig Node, DeviceRule Rule);

/// <summary>Converts devices of this machine into the configuration of a container.</summary>
internal static class HostDevices
{
    private static readonly string[] s_notShared = ["pts", "shm", "fd", "mqueue", "console", ".lxc", ".lxd-mounts", ".udev"];

    /// <exception cref="ContainerException">A path does not exist, or is not a device.</exception>
    public static IReadOnlyList<HostDevice> Of(IEnumerable<DeviceMapping> mappings) => [.. mappings.SelectMany(Of)];

    /// <summary>Returns the devices of a privileged container. These are all device files below /dev, except in
    /// directories that each container has for itself, such as /dev/pts.</summary>
    public static IReadOnlyList<HostDevice> All() => [.. In("/dev", "/dev", "rwm", s_notShared)];

    /// <summary>Parses a device rule in the kernel's syntax, such as "c 1:3 rwm" or "b *:* r".</summary>
    /// <exception cref="ContainerException">The text is not a device rule.</exception>
    public static DeviceRule Rule(string text)
    {
        // The kernel treats every rule that begins with "a" as full access to all devices, whatever the rest says. So
        // accept only "a *:* rwm", which says exactly this.
        var all = text == "a *:* rwm";
        if ((all || !text.StartsWith('a')) && text.Split(' ') is [("a" or "b" or "c") and var type, var numbers, var access] && numbers.Split(':') is [var major, var minor]
            && TryNumber(major, out var majorNumber) && TryNumber(minor, out var minorNumber) && access.Length is > 0 and <= 3 && access.All("rwm".Contains))
            return new DeviceRule { Allow = true, Type = type, Major = majorNumber, Minor = minorNumber, Access = access };
        throw new ContainerException($"device rule \"{text}\": expected TYPE MAJOR:MINOR ACCESS, such as \"c 1:3 rwm\" or \"b 8:* r\"");
    }

    private static bool TryNumber(string text, out long? number)
    {
        number = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var parsed) ? parsed : null;
        return number is not null || text == "*";
    }

    private static IEnumerable<HostDevice> Of(DeviceMapping mapping)
    {
        if (mapping.Described is { } node && !Path.Exists(mapping.Source))
            return [new HostDevice(node, Rule($"{node.Type} {node.Major}:{node.Minor} {mapping.Permissions}"))];
        var status = FileSystem.Status(Path.Exists(mapping.Source) ? Resolved(mapping.Source) : mapping.Source)
            ?? throw new ContainerException($"device \"{mapping.Source}\" does not exist on this machine")
                .Because(RefusalCause.MissingDevice, mapping.Source);
        if (status.Kind == FileKind.Directory)
            return In(mapping.Source, mapping.Target, mapping.Permissions, []);
        return [Device(mapping.Target, status, mapping.Permissions)
            ?? throw new ContainerException($"device \"{mapping.Source}\" is no device: expected a character or block device such as /dev/fuse")];
    }

    private static string Resolved(string path) => new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? path;

    private static IEnumerable<HostDevice> In(string source, string target, string permissions, IReadOnlyList<string> except)
    {
        foreach (var path in Directory.EnumerateFileSystemEntries(source).Where(p => !except.Contains(Path.GetFileName(p))).Order(StringComparer.Ordinal))
        {
            var inside = $"{target}/{Path.GetFileName(path)}";
            if (FileSystem.Status(path) is not { } status)
                continue;
            if (status.Kind == FileKind.Directory)
                foreach (var device in In(path, inside, permissions, []))
                    yield return device;
            else if (Device(inside, status, permissions) is { } device)
                yield return device;
        }
    }

    private static HostDevice? Device(string target, FileStatus status, string permissions)
    {
        if (status.Kind is not (FileKind.CharacterDevice or FileKind.BlockDevice))
            return null;
        var type = status.Kind == FileKind.BlockDevice ? "b" : "c";
        var (major, minor) = Numbers(status.DeviceOfNode);
        return new HostDevice(
            new DeviceConfig { Path = target, Type = type, Major = major, Minor = minor, FileMode = status.Permissions, Uid = status.Uid, Gid = status.Gid },
            new DeviceRule { Allow = true, Type = type, Major = major, Minor = minor, Access = permissions });
    }

    // Splits the kernel's device number into its major and minor part. FileSystem.DeviceNumber does the reverse.
    private static (long Major, long Minor) Numbers(ulong device) =>
        ((long)(((device >> 8) & 0xfff) | ((device >> 32) & ~0xffful)), (long)((device & 0xff) | ((device >> 12) & ~0xfful)));
}
