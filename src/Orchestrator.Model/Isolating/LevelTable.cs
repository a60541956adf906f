using Orchestrator.Model.Specs;
using static Orchestrator.Model.Isolating.LevelEffect;
using static Orchestrator.Model.Isolating.SettingUses;

namespace Orchestrator.Model.Isolating;

/// <summary>Says what each level does with each setting. Refusals, warnings and the manual follow from it.</summary>
public static class LevelTable
{
    internal const string OpensNode = "it gives access to the node";

    private const int SandboxMebibytes = 32;

    /// <summary>These settings also defeat an egress list.</summary>
    internal static IReadOnlyList<LevelRow> OfNode { get; } =
    [
        new LevelRow("`privileged`, also in hooks", Refused, Refused, OpensNode, Privileges),
        new LevelRow(
            "`host` in `network_mode`, `pid`, `ipc`, `uts` or `cgroup`", Refused, Refused,
            "host is the node's namespace",
            spec => Namespaces(spec).SelectMany(each => If(each.Key, each.Mode == "host"))),
        Volumes("with the Docker socket, `/run` or `/`", "the mount gives access to the Docker socket", HasSocket),
    ];

    public static IReadOnlyList<LevelRow> Rows { get; } =
        [.. OfNode, .. RefusedAtBoth(), .. RefusedInSandbox(), .. Weakened(), .. Unchanged()];

    internal static IEnumerable<LevelRow> RowsOf(ServiceSpec spec, LevelEffect effect) =>
        Rows.Where(row => row.At(spec.IsolationLevel()) == effect);

    private static LevelRow[] RefusedAtBoth() =>
    [
        new LevelRow("`devices`, `device_cgroup_rules`, `gpus`", Refused, Refused, OpensNode, Devices),
        new LevelRow(
            "`security_opt`, except `no-new-privileges`", Refused, Refused, "it replaces the standard filters",
            spec => If("security_opt", spec.Container.SecurityOptions.Any(Loosens))),
        Volumes(
            "with the propagation `shared` or `rshared`", "its mounts would appear on the node",
            mount => mount.Propagation is "shared" or "rshared"),
        Volumes(
            "on NFS or SMB, or with `x-orc-shared`", "the owners of files on NFS or SMB cannot be mapped", IsRemote),
        Volumes(
            "from `/dev`, `/proc` or `/sys`", "the owners of files in /dev, /proc and /sys cannot be mapped",
            IsOfKernel),
        new LevelRow(
            "`cap_add`: `ALL`, `SYS_ADMIN`", Refused, Refused, "SYS_ADMIN exposes too much of the kernel",
            spec => If("cap_add", CapabilitiesOf(spec).Any(name => name is "ALL" or "SYS_ADMIN"))),
        new LevelRow(
            "an id above 65535 in `user`, `group_add`, `secrets` or `configs`", Refused, Refused,
            "ids above 65535 are not mapped", HighIds),
    ];

    private static LevelRow[] RefusedInSandbox() =>
    [
        new LevelRow(
            $"`mem_limit` below {SandboxMebibytes}M", Works, Refused,
            $"gVisor needs a memory limit of at least {SandboxMebibytes}M",
            spec => If("mem_limit", spec.Limits?.MemoryBytes is > 0 and < SandboxMebibytes << 20)),
        new LevelRow(
            "`pid` or `ipc` that services share", Works, Refused, "each sandbox has its own kernel",
            spec => Namespaces(spec).SelectMany(each => If(each.Key, each is ("pid" or "ipc", not "")))),
        new LevelRow(
            "`sysctls` outside `net.*`", Works, Refused, "a sandbox has only those that begin with net.",
            spec => If(
                "sysctls", spec.Container.Sysctls.Keys.Any(key => !key.StartsWith("net.", StringComparison.Ordinal)))),
    ];

    private static LevelRow[] Weakened() =>
    [
        Capabilities(
            "IPC_LOCK", Warns, Warns, "only the ulimit memlock allows more locked memory, and a sandbox locks none"),
        Capabilities(
            "AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF LEASE LINUX_IMMUTABLE MAC_ADMIN MAC_OVERRIDE MKNOD "
            + "PERFMON SYSLOG SYS_BOOT SYS_MODULE SYS_NICE SYS_PACCT SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG "
            + "WAKE_ALARM",
            Warns, Warns, "the machine's kernel grants it only outside a user namespace"),
        Capabilities("NET_ADMIN NET_RAW", Works, Warns, "gVisor has no raw sockets, and cannot change the network"),
        Capabilities("CHECKPOINT_RESTORE SETFCAP", Works, Warns, "gVisor lacks what it allows"),
        new LevelRow(
            "`ulimits`: `memlock`, `nice`, `rtprio`", Works, Warns, "gVisor locks no memory, and has no priorities",
            spec => Ulimits(spec, "memlock", "nice", "rtprio")),
        new LevelRow(
            "`security_opt`: `no-new-privileges:false`", Works, Warns, "set-uid programs gain no rights in gVisor",
            spec => If("security_opt", spec.Container.SecurityOptions.Any(
                option => option is "no-new-privileges:false" or "no-new-privileges=false"))),
        new LevelRow(
            "`domainname`", Works, Warns, "gVisor does not tell it to programs",
            spec => If("domainname", spec.Container.Domainname.Length > 0)),
        new LevelRow(
            "`stop_signal`: `SIGCHLD`, `SIGSTOP`, `SIGRTMIN` without an offset", Works, Warns,
            "this signal does not reach the program",
            spec => If("stop_signal", spec.Container.StopSignal.ToUpperInvariant()
                .Replace("SIG", "", StringComparison.Ordinal) is "CHLD" or "STOP" or "RTMIN" or "RTMIN+0")),
    ];

    private static LevelRow[] Unchanged() =>
    [
        Capabilities(
            "CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID IPC_OWNER KILL NET_BIND_SERVICE NET_BROADCAST SETGID "
            + "SETPCAP SETUID SYS_CHROOT SYS_PTRACE",
            Works, Works, ""),
        new LevelRow(
            "other values of these keys, and " + Quote(
                "annotations cap_drop command dns dns_opt dns_search entrypoint environment extra_hosts "
                + "healthcheck hostname image init labels logging oom_score_adj post_start pre_stop pull_policy "
                + "read_only shm_size stdin_open stop_grace_period tmpfs tty umask volumes_from working_dir"),
            Works, Works, "", _ => []),
    ];

    private static LevelRow Volumes(string kind, string reason, Func<MountSpec, bool> isMeant) =>
        new LevelRow($"`volumes` {kind}", Refused, Refused, reason, spec => Mounts(spec, isMeant));

    private static LevelRow Capabilities(string names, LevelEffect user, LevelEffect sandbox, string reason) =>
        new LevelRow(
            $"`cap_add`: {Quote(names)}", user, sandbox, reason,
            spec => CapabilitiesOf(spec).Intersect(names.Split(' ')).Select(name => new SettingUse("cap_add", name)));

    private static string Quote(string words) => string.Join(", ", words.Split(' ').Select(word => $"`{word}`"));
}
