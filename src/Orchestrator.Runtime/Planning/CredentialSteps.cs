using System.Text;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using Orchestrator.Oci.Runtime.Seccomp;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Adds the system calls that set the limits, user, capabilities and seccomp filter of the container's process.
/// </summary>
internal sealed class CredentialSteps(Tape tape, ProcessConfig process, LaunchFacts facts, NamespaceTable namespaces)
{
    private const int CapabilityBoundingDrop = 24, KeepCapabilities = 8, Ambient = 47, AmbientRaise = 2, AmbientClear = 4, NoNewPrivileges = 38;
    private const uint CapabilityVersion3 = 0x20080522;
    private const ulong SystemAdministration = 1UL << 21;

    private static readonly string[] s_limits =
    [
        "RLIMIT_CPU", "RLIMIT_FSIZE", "RLIMIT_DATA", "RLIMIT_STACK", "RLIMIT_CORE", "RLIMIT_RSS", "RLIMIT_NPROC", "RLIMIT_NOFILE",
        "RLIMIT_MEMLOCK", "RLIMIT_AS", "RLIMIT_LOCKS", "RLIMIT_SIGPENDING", "RLIMIT_MSGQUEUE", "RLIMIT_NICE", "RLIMIT_RTPRIO", "RLIMIT_RTTIME",
    ];

    private readonly List<string> _warnings = [];

    // The capabilities that the container's process can get. In a new user namespace these are all, because its first
    // process has all capabilities there.
    private ulong Grantable => namespaces.Has(NamespaceKinds.User) ? ulong.MaxValue : facts.Grantable;

    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Returns the kernel's number of a limit such as RLIMIT_NOFILE, or null for an unknown name.</summary>
    public static int? LimitNumber(string type) => Array.IndexOf(s_limits, type) is var number and >= 0 ? number : null;

    public LabelSteps Labels { get; } = new(tape, process, facts);

    /// <summary>Writes the OOM score. This needs the host's /proc, so it must come before pivot_root.</summary>
    public void OomScore()
    {
        if (process.OomScoreAdj is not { } score)
            return;
        const string field = "process.oomScoreAdj";
        var text = Encoding.ASCII.GetBytes($"{score}");
        var file = tape.Add(field, Syscall.openat, HereDirectory, "/proc/self/oom_score_adj", Argument.Flags(OpenFlags.WriteOnly | OpenFlags.CloseOnExec), 0);
        var write = tape.Add(field, Syscall.write, file, Argument.Of(text, $"\"{score}\""), text.Length);
        // A lower score needs CAP_SYS_RESOURCE, which this process may lack. Ignore this error, because the kernel then
        // only kills the container earlier when memory runs out.
        if (score < facts.OomScoreAdj)
            write.Tolerate(Errno.EPERM, Errno.EACCES);
    }

    public void Limits()
    {
        for (var i = 0; i < process.Rlimits.Count; i++)
        {
            var limit = process.Rlimits[i];
            if (process.Rlimits.Take(i).Any(l => l.Type == limit.Type))
                throw new RuntimeConfigException($"process.rlimits[{i}].type",
                    $"\"{limit.Type}\" is listed twice; keep one of them");
            if (limit.Soft > limit.Hard)
                throw new RuntimeConfigException($"process.rlimits[{i}].soft",
                    $"{limit.Soft} is above the hard limit {limit.Hard}; lower it, or raise the hard limit");
            var number = LimitNumber(limit.Type)
                ?? throw new RuntimeConfigException($"process.rlimits[{i}].type", $"\"{limit.Type}\" is unknown; accepted: {string.Join(", ", s_limits)}");
            tape.Add($"process.rlimits[{i}]", Syscall.prlimit64, 0, Argument.Named(number, limit.Type), Longs(limit.Soft, limit.Hard), Argument.Null);
        }
    }

    /// <summary>
    /// Sets the user, labels and capabilities. The seccomp filter comes later, by <see cref="Filter"/>.
    /// </summary>
    /// <param name="filters">True if a seccomp filter follows. The process must then keep the right to install
    /// it.</param>
    public void Become(bool filters)
    {
        Labels.Write();
        var needsAdministration = filters && !process.NoNewPrivileges;
        if (needsAdministration && (Grantable & SystemAdministration) == 0)
            throw new RuntimeConfigException("process.noNewPrivileges",
                "is false, but without CAP_SYS_ADMIN the runtime can use a seccomp filter only if it is true; set it "
                + "to true");
        if (process.NoNewPrivileges)
            tape.Add("process.noNewPrivileges", Syscall.prctl, Argument.Named(NoNewPrivileges, "PR_SET_NO_NEW_PRIVS"), 1, 0, 0, 0);
        var sets = process.Capabilities ?? new CapabilitiesConfig();
        DropBounding(Mask(sets.Bounding, "bounding"));
        User();
        Capabilities(sets, needsAdministration ? SystemAdministration : 0);
    }

    /// <summary>
    /// Installs the seccomp filter directly before execve, because the filter may forbid system calls that the start
    /// itself needs. If the filter has a seccomp agent, <paramref name="reports"/> asks the parent to send the agent
    /// its descriptor. This needs write and read, so the filter must allow both.
    /// </summary>
    public void Filter(SeccompConfig? seccomp, ReportSteps reports)
    {
        if (seccomp is null)
            return;
        var program = SeccompCompiler.Compile(seccomp);
        const int setModeFilter = 1;
        // The last argument is a pointer to the filter. Its address is known only when the child runs, so the code that
        // makes the system calls sets it.
        var filter = tape.Add("linux.seccomp", Syscall.seccomp, Argument.Named(setModeFilter, "SET_MODE_FILTER"), SeccompFilterFlags.From(seccomp),
            Argument.Program(program, program.Length / 8, $"{{{program.Length / 8} instructions}}"));
        if (!SeccompCompiler.Notifies(seccomp))
            return;
        reports.Send(ReportSteps.WithResultOf(filter, ChildReports.ListenerReady), "linux.seccomp.listenerPath");
        reports.WaitForGo("linux.seccomp.listenerPath");
    }

    private void DropBounding(ulong kept)
    {
        for (var capability = 0; capability <= facts.LastCapability; capability++)
        {
            if ((kept & (1UL << capability)) == 0)
                tape.Add("process.capabilities.bounding", Syscall.prctl,
                    Argument.Named(CapabilityBoundingDrop, "PR_CAPBSET_DROP"), Argument.Named(capability, CapabilityTable.Name(capability)), 0, 0, 0);
        }
    }

    private void User()
    {
        var user = process.User;
        tape.Add("process.capabilities", Syscall.prctl, Argument.Named(KeepCapabilities, "PR_SET_KEEPCAPS"), 1, 0, 0, 0);
        var groups = tape.Add("process.user.additionalGids", Syscall.setgroups, user.AdditionalGids.Count, Words([.. user.AdditionalGids]));
        if (user.AdditionalGids.Count == 0 && namespaces.Has(NamespaceKinds.User))
            groups.Tolerate(Errno.EPERM);
        tape.Add("process.user.gid", Syscall.setresgid, user.Gid, user.Gid, user.Gid);
        tape.Add("process.user.uid", Syscall.setresuid, user.Uid, user.Uid, user.Uid);
        tape.Add("process.user.umask", Syscall.umask, Argument.Octal(user.Umask ?? 0x12));
    }

    // Sets the capabilities of the process. To install the seccomp filter, it keeps one capability more than
    // config.json allows. The container's program does not get this one, because execve computes its capabilities from
    // the other sets.
    private void Capabilities(CapabilitiesConfig sets, ulong keptForFilter)
    {
        var effective = Mask(sets.Effective, "effective");
        var permitted = Mask(sets.Permitted, "permitted");
        var inheritable = Mask(sets.Inheritable, "inheritable");
        var (effectiveNow, permittedNow) = (effective | keptForFilter, permitted | keptForFilter);
        tape.Add("process.capabilities", Syscall.capset, Words(CapabilityVersion3, 0),
            Words((uint)effectiveNow, (uint)permittedNow, (uint)inheritable,
                (uint)(effectiveNow >> 32), (uint)(permittedNow >> 32), (uint)(inheritable >> 32)));
        tape.Add("process.capabilities", Syscall.prctl, Argument.Named(KeepCapabilities, "PR_SET_KEEPCAPS"), 0, 0, 0, 0);
        tape.Add("process.capabilities.ambient", Syscall.prctl, Argument.Named(Ambient, "PR_CAP_AMBIENT"), Argument.Named(AmbientClear, "CLEAR_ALL"), 0, 0, 0)
            .Tolerate(Errno.EINVAL);
        var ambient = Mask(sets.Ambient, "ambient", permitted & inheritable);
        for (var capability = 0; capability <= facts.LastCapability; capability++)
        {
            if ((ambient & (1UL << capability)) != 0)
                tape.Add("process.capabilities.ambient", Syscall.prctl, Argument.Named(Ambient, "PR_CAP_AMBIENT"), Argument.Named(AmbientRaise, "RAISE"),
                    Argument.Named(capability, CapabilityTable.Name(capability)), 0, 0);
        }
    }

    // Converts names of capabilities to a bit mask. Those that cannot be granted only cause a warning. An older kernel
    // may not know them, or the runtime itself may not have them.
    private ulong Mask(IReadOnlyList<string> names, string set, ulong possible = ulong.MaxValue)
    {
        ulong mask = 0;
        for (var i = 0; i < names.Count; i++)
        {
            var field = $"process.capabilities.{set}[{i}]";
            if (CapabilityTable.Find(names[i]) is not { } capability)
                Warn(field, names[i], "unknown");
            else if (capability > facts.LastCapability)
                Warn(field, names[i], "newer than this kernel");
            else if ((Grantable & (1UL << capability)) == 0)
                Warn(field, names[i], "not among the runtime's own capabilities");
            else if ((possible & (1UL << capability)) == 0)
                Warn(field, names[i], "not both permitted and inheritable");
            else
                mask |= 1UL << capability;
        }
        return mask;
    }

    // Several sets may list the same capability, but one warning is enough.
    private void Warn(string field, string capability, string problem)
    {
        if (!_warnings.Any(w => w.Contains($"\"{capability}\"", StringComparison.Ordinal)))
            _warnings.Add($"{field}: \"{capability}\" is {problem}, and is ignored");
    }
}
