using System.Buffers.Binary;
using System.Text;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Adds the system calls that enter or make the container's namespaces. The system call clone makes most of them. But a
/// process that enters a pid namespace stays in its own one, and only its later children are in the new one. The same
/// applies to a time namespace that it made. So an intermediate child enters these namespaces, clones the container's
/// process as its sibling, reports the pid, and ends.
/// </summary>
internal sealed class NamespaceSteps(Tape tape, RuntimeConfig config, NamespaceTable namespaces, LaunchFacts facts)
{
    private const int CloneArgumentsSize = 88, ExitSignalOffset = 32;
    private const ulong CloneParent = 0x8000;
    private readonly ReportSteps _reports = new(tape, facts);

    public bool NeedsIntermediate => NeedsIntermediateFor(namespaces, config.Linux);

    /// <summary>
    /// The new namespaces that the first child gets when the runtime clones it. There are none if an intermediate child
    /// is needed, because that child makes them later.
    /// </summary>
    public NamespaceKinds ByLauncher => NeedsIntermediate ? NamespaceKinds.None : ByClone;

    // The namespaces that clone makes. The cgroup namespace is made later, because the cgroup of the process becomes
    // its root, and the process must join its cgroup first.
    private NamespaceKinds ByClone => namespaces.New & ~NamespaceKinds.Cgroup & ~(HasOffsets(config.Linux) ? NamespaceKinds.Time : 0);

    public void Enter()
    {
        Check();
        Join();
        if (NeedsIntermediate)
            CloneAgain();
        tape.Add("", Syscall.setsid);
        if (namespaces.IsNew(NamespaceKinds.User))
            _reports.Ask(ChildReports.MapsWanted, "linux.uidMappings");
        if (namespaces.IsNew(NamespaceKinds.Cgroup))
            tape.Add(namespaces.Field(NamespaceKinds.Cgroup), Syscall.unshare, Argument.Named((long)NamespaceKinds.Cgroup, "CLONE_NEWCGROUP"));
        if (namespaces.IsNew(NamespaceKinds.Network))
            RaiseLoopback();
        Name(config.Hostname, Syscall.sethostname, "hostname");
        Name(config.Domainname, Syscall.setdomainname, "domainname");
    }

    /// <summary>
    /// Makes the process root in its new user namespace. After this it has no rights on the host any more. So all files
    /// that only the host's root can open must be open already.
    /// </summary>
    public static void BecomeRoot(Tape tape, NamespaceTable namespaces)
    {
        if (!namespaces.Has(NamespaceKinds.User))
            return;
        // Ignore the error, because the kernel refuses a change of groups in the user namespace of an unprivileged
        // user.
        tape.Add("linux.gidMappings", Syscall.setgroups, 0, Argument.Null).Tolerate(Errno.EPERM);
        tape.Add("linux.gidMappings", Syscall.setresgid, 0, 0, 0);
        tape.Add("linux.uidMappings", Syscall.setresuid, 0, 0, 0);
    }

    private static bool HasOffsets(LinuxConfig linux) => linux.TimeOffsets.Count > 0;

    private static bool NeedsIntermediateFor(NamespaceTable namespaces, LinuxConfig linux) =>
        HasOffsets(linux) || namespaces.Joined.Any(u => u.Kind is NamespaceKinds.Pid or NamespaceKinds.User)
        || (namespaces.IsNew(NamespaceKinds.User) && namespaces.Joined.Any());

    private void Check()
    {
        if (HasOffsets(config.Linux) && !namespaces.IsNew(NamespaceKinds.Time))
            throw new RuntimeConfigException("linux.timeOffsets",
                "need a new time namespace; add {\"type\": \"time\"} to linux.namespaces");
    }

    // Open the files of all namespaces first, because their paths may not exist in the new mount namespace. Enter the
    // user namespace last, because the process loses rights there.
    private void Join()
    {
        var opened = namespaces.Joined.OrderBy(u => u.Kind switch { NamespaceKinds.User => 2, NamespaceKinds.Mount => 1, _ => 0 })
            .Select(u => (Use: u, File: tape.Add(u.Field + ".path", Syscall.openat, HereDirectory, u.Path!, Argument.Flags(OpenFlags.ReadOnly | OpenFlags.CloseOnExec), 0)))
            .ToList();
        if (HasOffsets(config.Linux))
            OffsetTime();
        foreach (var (use, file) in opened)
            tape.Add(use.Field + ".path", Syscall.setns, file, Argument.Named((long)use.Kind, use.Kind));
    }

    private void OffsetTime()
    {
        tape.Add(namespaces.Field(NamespaceKinds.Time), Syscall.unshare, Argument.Named((long)NamespaceKinds.Time, "CLONE_NEWTIME"));
        foreach (var (clock, offset) in config.Linux.TimeOffsets.OrderBy(o => o.Key, StringComparer.Ordinal))
        {
            var field = $"linux.timeOffsets.{clock}";
            if (clock is not ("monotonic" or "boottime"))
                throw new RuntimeConfigException(field,
                    "is not a clock that can be shifted; expected monotonic or boottime");
            var file = tape.Add(field, Syscall.openat, HereDirectory, "/proc/self/timens_offsets", Argument.Flags(OpenFlags.WriteOnly | OpenFlags.CloseOnExec), 0);
            var text = $"{clock} {offset.Secs} {offset.Nanosecs}";
            tape.Add(field, Syscall.write, file, Argument.Of(Encoding.ASCII.GetBytes(text), $"\"{text}\""), text.Length);
        }
    }

    private void CloneAgain()
    {
        var arguments = new byte[CloneArgumentsSize];
        BinaryPrimitives.WriteUInt64LittleEndian(arguments, (ulong)ByClone | CloneParent);
        BinaryPrimitives.WriteUInt64LittleEndian(arguments.AsSpan(ExitSignalOffset), 0);
        var clone = tape.Add("linux.namespaces", Syscall.clone3, Argument.Of(arguments, $"{{{ByClone}, parent}}"), CloneArgumentsSize);
        var report = ReportSteps.WithResultOf(clone, ChildReports.Cloned);
        _reports.Send(report, "linux.namespaces");
        tape.Add("", Syscall.exit_group, 0);
        clone.NextIfZero = tape.End;
        // Otherwise a short program could end before the parent has opened its pid.
        _reports.WaitForGo("linux.namespaces");
    }

    // Sets the loopback device up. Without CAP_NET_ADMIN, the device remains down.
    private void RaiseLoopback()
    {
        const int flagsOffset = 16, isUp = 1;
        var request = new byte[40];
        "lo"u8.CopyTo(request);
        request[flagsOffset] = isUp;
        var field = namespaces.Field(NamespaceKinds.Network);
        var (family, kind) = (Argument.Named(1, "AF_UNIX"), Argument.Named(2 | 0x80000, "DGRAM|CLOEXEC"));
        var socket = tape.Add(field, Syscall.socket, family, kind, 0);
        tape.Add(field, Syscall.ioctl, socket, Argument.Named(0x8914, "SIOCSIFFLAGS"), Argument.Of(request, "{lo, UP}"))
            .Tolerate(Errno.EPERM);
    }

    private void Name(string? name, Syscall call, string field)
    {
        if (string.IsNullOrEmpty(name))
            return;
        if (!namespaces.Has(NamespaceKinds.Uts))
            throw new RuntimeConfigException(field,
                "would change the name of the host; add {\"type\": \"uts\"} to linux.namespaces");
        tape.Add(field, call, name, Encoding.UTF8.GetByteCount(name));
    }
}
