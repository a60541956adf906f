using System.Runtime.Versioning;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using static Orchestrator.Oci.Runtime.Seccomp.BpfAssembler;

namespace Orchestrator.Oci.Runtime.Seccomp;

/// <summary>Compiles linux.seccomp to a BPF filter. Numbers of system calls with the same rules form an interval, and
/// the filter finds the interval by binary search. So even a large profile needs few comparisons. Programs for 32 bits
/// and x32 have numbers of their own. They are filtered by these numbers if the profile lists their architecture.
/// Otherwise a system call ends the thread, as with libseccomp.</summary>
[SupportedOSPlatform("linux")]
public static class SeccompCompiler
{
    private const uint Allow = 0x7FFF0000, Log = 0x7FFC0000, Trace = 0x7FF00000, Notify = 0x7FC00000, ErrnoAction = 0x00050000, KillThread = 0;
    private const uint ActionMask = 0xFFFF0000, NoSuchCall = 38, NotPermitted = 1;
    private const int NumberOffset = 0, ArchitectureOffset = 4;
    private const string Field = "linux.seccomp", NotifyName = "SCMP_ACT_NOTIFY";

    private static readonly string[] s_foreignArchitectures =
    [
        "ARM", "AARCH64", "MIPS", "MIPS64", "MIPS64N32", "MIPSEL", "MIPSEL64", "MIPSEL64N32", "PPC", "PPC64", "PPC64LE", "S390", "S390X", "PARISC",
        "PARISC64", "RISCV64", "LOONGARCH64", "M68K", "SH", "SHEB",
    ];

    /// <summary>The architectures that a profile may list. Those of other processors have no effect here.</summary>
    public static IReadOnlyList<string> Architectures { get; } = [.. s_foreignArchitectures.Concat(["X86_64", "X86", "X32"]).Select(a => "SCMP_ARCH_" + a)];

    /// <returns>The instructions, as struct sock_filter.</returns>
    /// <exception cref="RuntimeConfigException">An action, operator or architecture is unknown. Unknown system calls
    /// are ignored, because they may belong to other architectures.</exception>
    public static byte[] Compile(SeccompConfig config) => Compile(config, ThisKernel.Abi);

    internal static byte[] Compile(SeccompConfig config, KernelAbi abi)
    {
        CheckArchitectures(config);
        var defaultAction = Action(config.DefaultAction, config.DefaultErrnoRet, Field + ".defaultAction");
        var assembler = new BpfAssembler();
        var tables = abi.CallTables();
        for (var i = 0; i < tables.Count; i++)
        {
            if (i == 0 || config.Architectures.Contains(tables[i].Name))
                Filter(assembler, config, tables[i], EndOf(tables, i), defaultAction);
        }
        assembler.Emit(Return, KillThread);
        return assembler.ToBytes();
    }

    /// <summary>True if a program outside the container decides on at least one system call. The field
    /// <c>listenerPath</c> names its socket.</summary>
    public static bool Notifies(SeccompConfig config) => config.DefaultAction == NotifyName || config.Syscalls.Any(s => s.Action == NotifyName);

    private static void CheckArchitectures(SeccompConfig config)
    {
        for (var i = 0; i < config.Architectures.Count; i++)
        {
            var name = config.Architectures[i];
            if (name is not ("SCMP_ARCH_NATIVE" or "SCMP_ARCH_X86_64" or "SCMP_ARCH_X86" or "SCMP_ARCH_X32")
                && !(name.StartsWith("SCMP_ARCH_", StringComparison.Ordinal) && s_foreignArchitectures.Contains(name[10..])))
                throw new RuntimeConfigException($"{Field}.architectures[{i}]",
                    $"\"{name}\" is unknown; expected a name such as SCMP_ARCH_X86_64");
        }
    }

    // A conditional branch can only skip 255 instructions, so this adds a jump.
    private static void BranchFar(BpfAssembler assembler, ushort comparison, uint value, Label target, bool whenTrue)
    {
        Label far = new(), near = new();
        assembler.Branch(comparison, value, whenTrue ? far : near, whenTrue ? near : far);
        assembler.Mark(far);
        assembler.GoTo(target);
        assembler.Mark(near);
    }

    // Returns the number at which the next table of the same architecture begins, or null if there is none.
    private static uint? EndOf(IReadOnlyList<CallTable> tables, int index)
    {
        for (var i = index + 1; i < tables.Count; i++)
            if (tables[i].Audit == tables[index].Audit)
                return tables[i].Base;
        return null;
    }

    // Decides on the system calls of one table. Other calls go on to the code that follows.
    private static void Filter(
        BpfAssembler assembler, SeccompConfig config, CallTable table, uint? end, uint defaultAction)
    {
        var other = new Label();
        assembler.Emit(Load, ArchitectureOffset);
        BranchFar(assembler, JumpEqual, table.Audit, other, whenTrue: false);
        assembler.Emit(Load, NumberOffset);
        if (end is not null)
            BranchFar(assembler, JumpGreaterOrEqual, end.Value, other, whenTrue: true);
        var rules = Rules(config, new SyscallTable(table), defaultAction);
        new SeccompSearch(assembler, table.Is32Bit).Emit([.. Intervals(rules, table.Base, defaultAction)]);
        assembler.Mark(other);
    }

    // Returns the rules by system call number, from the table's base. If the profile lists a call with the default
    // action, its entry is empty and not null. Otherwise the call could be taken for one that is newer than the
    // profile, and fail with ENOSYS.
    private static SeccompMatch[]?[] Rules(SeccompConfig config, SyscallTable table, uint defaultAction)
    {
        var rules = new SeccompMatch[]?[SyscallTable.NumbersEnd];
        for (var i = 0; i < config.Syscalls.Count; i++)
        {
            var field = $"{Field}.syscalls[{i}]";
            foreach (var match in Matches(config.Syscalls[i], field))
                Add(rules, table, config.Syscalls[i].Names, match, defaultAction);
        }
        return rules;
    }

    private static void Add(SeccompMatch[]?[] rules, SyscallTable table, IReadOnlyList<string> names, SeccompMatch match, uint defaultAction)
    {
        // Most numbers have a single rule, so hundreds of them share this array.
        SeccompMatch[] alone = match.Action == defaultAction ? [] : [match];
        foreach (var name in names)
        {
            if (table.Number(name) is { } number)
                Add(ref rules[number], alone);
            if (match.Conditions.Count == 0 && table.FindMultiplexed(name) is { } through)
                Add(ref rules[through.Call], alone.Length == 0 ? [] : [match with { Conditions = [new SeccompArgument { Value = through.Argument, Op = "SCMP_CMP_EQ" }] }]);
        }
    }

    private static void Add(ref SeccompMatch[]? rules, SeccompMatch[] further) => rules = rules is null or [] ? further : [.. rules, .. further];

    // Conditions on different arguments must all hold. If several conditions have the same argument, one of them is
    // enough, as with runc.
    private static IEnumerable<SeccompMatch> Matches(SeccompRule rule, string field)
    {
        if (rule.Names.Count == 0)
            throw new RuntimeConfigException(field + ".names", "is empty; expected one name or more");
        var action = Action(rule.Action, rule.ErrnoRet, field + ".action");
        return rule.Args.Select(a => a.Index).Distinct().Count() == rule.Args.Count
            ? [new SeccompMatch(action, rule.Args, field)]
            : rule.Args.Select(a => new SeccompMatch(action, [a], field));
    }

    // System calls that are newer than the profile fail with ENOSYS instead of the default error. C libraries then fall
    // back to an older call.
    private static List<SeccompInterval> Intervals(SeccompMatch[]?[] rules, uint first, uint defaultAction)
    {
        var intervals = new List<SeccompInterval> { new(first, defaultAction, []) };
        var next = first;
        for (var i = 0u; i < rules.Length; i++)
        {
            if (rules[i] is not { } list)
                continue;
            if (first + i > next)
                Append(intervals, new SeccompInterval(next, defaultAction, []));
            var unconditional = Array.FindIndex(list, static r => r.Conditions.Count == 0);
            Append(intervals, unconditional < 0
                ? new SeccompInterval(first + i, defaultAction, list)
                : new SeccompInterval(first + i, list[unconditional].Action, list[..unconditional]));
            next = first + i + 1;
        }
        var refuses = (defaultAction & ActionMask) is not (Allow or Log or Trace or Notify);
        Append(intervals, new SeccompInterval(next, refuses && next > first ? ErrnoAction | NoSuchCall : defaultAction, []));
        return intervals;
    }

    private static void Append(List<SeccompInterval> intervals, SeccompInterval interval)
    {
        if (intervals[^1].First == interval.First)
            intervals.RemoveAt(intervals.Count - 1);
        else if (intervals[^1].Action == interval.Action && intervals[^1].Conditional.Length + interval.Conditional.Length == 0)
            return;
        intervals.Add(interval);
    }

    private static uint Action(string action, uint? errno, string field)
    {
        if (errno is not null && action is not ("SCMP_ACT_ERRNO" or "SCMP_ACT_TRACE"))
            throw new RuntimeConfigException(field,
                $"cannot be used with the action {action}, only with SCMP_ACT_ERRNO and SCMP_ACT_TRACE; leave it out");
        return action switch
        {
            "SCMP_ACT_ALLOW" => Allow,
            "SCMP_ACT_LOG" => Log,
            "SCMP_ACT_ERRNO" => ErrnoAction | ((errno ?? NotPermitted) & 0xFFFF),
            "SCMP_ACT_TRACE" => Trace | ((errno ?? NotPermitted) & 0xFFFF),
            NotifyName => Notify,
            "SCMP_ACT_TRAP" => 0x00030000,
            "SCMP_ACT_KILL" or "SCMP_ACT_KILL_THREAD" => KillThread,
            "SCMP_ACT_KILL_PROCESS" => 0x80000000,
            _ => throw new RuntimeConfigException(field,
                $"\"{action}\" is unknown; expected SCMP_ACT_ and one of ALLOW, LOG, ERRNO, TRACE, NOTIFY, TRAP, KILL, "
                + "KILL_THREAD, KILL_PROCESS"),
        };
    }
}
