using System.Text;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Adds the system calls that write linux.sysctl. They use the host's /proc, because the image could replace files in
/// the container's one. The values still apply to the container, because the kernel uses the namespaces of the process
/// that opens a file.
/// </summary>
internal static class SysctlSteps
{
    private static readonly string[] s_ipc =
    [
        "kernel.msgmax", "kernel.msgmnb", "kernel.msgmni", "kernel.sem", "kernel.shmall", "kernel.shmmax", "kernel.shmmni", "kernel.shm_rmid_forced",
    ];

    public static void Add(Tape tape, RuntimeConfig config, NamespaceTable namespaces)
    {
        foreach (var (name, value) in config.Linux.Sysctl.OrderBy(s => s.Key, StringComparer.Ordinal))
        {
            var field = $"linux.sysctl[{name}]";
            var path = Path(name);
            CheckNamespaced(namespaces, path.Replace('/', '.'), config.Hostname, field);
            Write(tape, config, name, value);
        }
    }

    /// <summary>Writes the IPC settings of an isolated container again. The kernel's version decides whether they
    /// belong to the host's root or to the container's, so both try.</summary>
    public static void AddAsInnerRoot(Tape tape, RuntimeConfig config)
    {
        foreach (var (name, value) in config.Linux.Sysctl)
            if (IsTriedTwice(config, name))
                Write(tape, config, name, value);
    }

    private static bool IsTriedTwice(RuntimeConfig config, string name) =>
        IsolationSteps.FirstIdOf(config) is not null && IsOfIpc(Path(name).Replace('/', '.'));

    private static bool IsOfIpc(string name) =>
        s_ipc.Contains(name) || name.StartsWith("fs.mqueue.", StringComparison.Ordinal);

    private static void Write(Tape tape, RuntimeConfig config, string name, string value)
    {
        var field = $"linux.sysctl[{name}]";
        var flags = Argument.Flags(OpenFlags.WriteOnly | OpenFlags.NoFollow | OpenFlags.CloseOnExec);
        var file = tape.Add(field, Syscall.openat, HereDirectory, "/proc/sys/" + Path(name), flags, 0);
        var bytes = Encoding.UTF8.GetBytes(value);
        tape.Add(field, Syscall.write, file, Argument.Of(bytes, $"\"{value}\""), bytes.Length);
        if (IsTriedTwice(config, name))
            file.OnError(tape.End, Errno.EACCES);
    }

    // If the first separator is a dot, dots separate the parts of the name, as in sysctl(8). Otherwise slashes do. So
    // net/ipv4/conf/eth0.1/forwarding can name a device with a dot.
    private static string Path(string name) =>
        name.IndexOfAny(['.', '/']) is var first and >= 0 && name[first] == '.' ? string.Concat(name.Select(c => c == '.' ? '/' : c == '/' ? '.' : c)) : name;

    private static void CheckNamespaced(NamespaceTable namespaces, string name, string? hostname, string field)
    {
        if (name == "kernel.hostname")
            throw new RuntimeConfigException(field, $"has a field of its own; accepted: hostname{(string.IsNullOrEmpty(hostname) ? "" : ", which is set")}");
        var kind = name.StartsWith("net.", StringComparison.Ordinal) ? NamespaceKinds.Network
            : IsOfIpc(name) ? NamespaceKinds.Ipc
            : name == "kernel.domainname" ? NamespaceKinds.Uts
            : throw new RuntimeConfigException(field,
                "applies to the whole machine; accepted: net.*, fs.mqueue.*, kernel.domainname, "
                + string.Join(", ", s_ipc));
        if (name.Contains("..", StringComparison.Ordinal))
            throw new RuntimeConfigException(field,
                "has an empty part in its name; expected a name such as net.ipv4.ip_forward");
        if (!namespaces.Has(kind))
            throw new RuntimeConfigException(field,
                "would change the setting of the host, because the container has no "
                + $"{kind.ToString().ToLowerInvariant()} namespace of its own; add one, or leave it out");
    }
}
