using System.Net;
using System.Net.Sockets;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>The file system to mount in a volume, described by the arguments of the command mount.</summary>
/// <param name="Type">"nfs", "cifs", "tmpfs", "ext4", or "none" with the option bind.</param>
/// <param name="Device">A device such as ":/export", "//server/share", "/dev/sdb1" or "/srv/data".</param>
/// <param name="Options">Options such as "addr=10.0.0.1,rw,nolock".</param>
public sealed record VolumeSource(string Type, string Device, string Options)
{
    private static readonly Dictionary<string, (MountFlags Flag, bool IsSet)> s_flags = new(StringComparer.Ordinal)
    {
        ["ro"] = (MountFlags.ReadOnly, true), ["rw"] = (MountFlags.ReadOnly, false),
        ["nosuid"] = (MountFlags.NoSetId, true), ["suid"] = (MountFlags.NoSetId, false),
        ["nodev"] = (MountFlags.NoDevices, true), ["dev"] = (MountFlags.NoDevices, false),
        ["noexec"] = (MountFlags.NoExecute, true), ["exec"] = (MountFlags.NoExecute, false),
        ["sync"] = (MountFlags.Synchronous, true), ["async"] = (MountFlags.Synchronous, false),
        ["noatime"] = (MountFlags.NoAccessTime, true), ["atime"] = (MountFlags.NoAccessTime, false),
        ["nodiratime"] = (MountFlags.NoDirectoryAccessTime, true), ["diratime"] = (MountFlags.NoDirectoryAccessTime, false),
        ["relatime"] = (MountFlags.RelativeAccessTime, true), ["strictatime"] = (MountFlags.StrictAccessTime, true),
        ["bind"] = (MountFlags.Bind, true), ["rbind"] = (MountFlags.Bind | MountFlags.Recursive, true),
        // These options have a meaning only for the command mount and for /etc/fstab. So accept and ignore them.
        ["defaults"] = default, ["_netdev"] = default, ["nofail"] = default, ["auto"] = default, ["noauto"] = default,
    };

    /// <summary>Reads the keys type, device and o of `driver_opts`, as Docker's local driver does.</summary>
    public static VolumeSource Of(IReadOnlyDictionary<string, string> options) =>
        new(options.GetValueOrDefault("type", "none"), options.GetValueOrDefault("device", ""), options.GetValueOrDefault("o", ""));

    public Dictionary<string, string> ToOptions() =>
        new[] { ("type", Type), ("device", Device), ("o", Options) }.Where(o => o.Item2.Length > 0).ToDictionary(o => o.Item1, o => o.Item2, StringComparer.Ordinal);

    /// <summary>Returns a text such as "nfs 10.0.0.1:/export".</summary>
    public override string ToString() => $"{Type} {(Device.StartsWith(':') ? Option("addr") : "")}{Device}".TrimEnd();

    internal bool IsReadOnly => Options.Split(',', StringSplitOptions.TrimEntries).LastOrDefault(o => o is "ro" or "rw") == "ro";

    /// <exception cref="ContainerException">The file system cannot be mounted, or its server's name cannot be resolved.
    /// The message names the mount.</exception>
    internal void MountAt(string target)
    {
        try
        {
            var (flags, data) = Read();
            Mounts.Mount(Type == "cifs" ? Resolved(Device) : Device.Length == 0 ? Type : Device, target, Type, flags, data);
            // The kernel ignores all other flags, such as read-only, when it creates a bind mount. So set them by a
            // second call.
            if (flags.HasFlag(MountFlags.Bind) && (flags & ~(MountFlags.Bind | MountFlags.Recursive)) != 0)
                Mounts.Mount("none", target, null, (flags & ~MountFlags.Recursive) | MountFlags.Remount);
        }
        catch (LinuxException e)
        {
            throw new ContainerException($"mount {this}: {Reason(e)}", e);
        }
        catch (SocketException e)
        {
            throw new ContainerException($"mount {this}: {e.Message}", e);
        }
    }

    internal (MountFlags Flags, string Data) Read()
    {
        var (flags, rest) = (MountFlags.None, new List<string>());
        foreach (var option in Options.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            if (!s_flags.TryGetValue(option, out var known))
                rest.Add(Type == "nfs" && option.StartsWith("addr=", StringComparison.Ordinal) ? "addr=" + AddressOf(option[5..]) : option);
            else
                flags = known.IsSet ? flags | known.Flag : flags & ~known.Flag;
        return (flags, string.Join(',', rest));
    }

    private string Option(string name) =>
        Options.Split(',').Select(o => o.Split('=', 2)).FirstOrDefault(o => o.Length == 2 && o[0].Trim() == name)?[1] ?? "";

    // Replaces the server's name in "//server/share" by its address, because the kernel does not resolve names.
    private static string Resolved(string share) =>
        share.Split('/') is ["", "", { Length: > 0 } host, .. var rest] ? $"//{AddressOf(host)}/{string.Join('/', rest)}" : share;

    private static string AddressOf(string host) => IPAddress.TryParse(host, out _) ? host : Dns.GetHostAddresses(host)[0].ToString();

    private string Reason(LinuxException e) => e.Errno switch
    {
        Errno.ENODEV =>
            $"the kernel of this machine does not know the file system {Type}; install its kernel module or package",
        Errno.ENOENT when Type == "none" => "there is no such directory on this machine",
        _ => e.Message[(e.What.Length + 2)..],
    };
}
