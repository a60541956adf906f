using Orchestrator.Keeping;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Sandboxing;

/// <summary>Splits a config.json that asks for gVisor into two. The outer one is an ordinary container, in which only
/// runsc and this program run. The inner one tells runsc about the user's program.</summary>
internal sealed class SandboxConfig(RuntimeConfig config, string program)
{
    private const string OwnProgram = "/bin/orc-runtime", EmptyDev = "/mounts/dev";
    private const int LastCapability = 40;

    public static bool IsAskedFor(RuntimeConfig config) =>
        config.Linux.Namespaces.Any(n => n.Type == IsolationMarks.Sandbox);

    public string RunscPath => config.Linux.Namespaces.First(n => n.Type == IsolationMarks.Sandbox).Path
        ?? throw new RuntimeConfigException("linux.namespaces", "gvisor needs the path of runsc");

    /// <summary>The mounts that the host makes. gVisor has its own /proc, /sys and /dev.</summary>
    private IEnumerable<MountConfig> HostMounts =>
        config.Mounts.Where(IsOfHost).Append(ReadOnly(program, InitSteps.Path));

    /// <param name="directory">The root of the outer container.</param>
    /// <param name="helpers">The directory with further programs of runsc, if there is one.</param>
    public RuntimeConfig Outer(string directory, string? helpers = null) => config with
    {
        Process = Around(config.Process!, [OwnProgram, OwnVerbs.Sandbox]),
        Root = new RootConfig { Path = directory },
        Mounts =
        [
            .. DefaultProfile.Mounts.Where(mount => mount.Destination is "/proc" or "/dev" or "/dev/pts" or "/sys"),
            ReadOnly(program, OwnProgram), ReadOnly(RunscPath, Runsc.Program),
            .. helpers is null ? (MountConfig[])[] : [ReadOnly(helpers, "/bin/" + Runsc.Helpers)],
            Bind(config.Root!.Path, IsolationMarks.SandboxRoot, ["bind"]), Tmpfs("/tmp"), Tmpfs(EmptyDev),
            .. HostMounts.Select((mount, index) => mount with { Destination = PlaceOf(index) }),
        ],
        // runsc mounts its own /proc, which the kernel refuses if a part of the present one is hidden.
        Linux = config.Linux with
        {
            Namespaces = [.. config.Linux.Namespaces.Where(n => n.Type != IsolationMarks.Sandbox)],
            Seccomp = null,
            MaskedPaths = [],
            ReadonlyPaths = [],
        },
        Annotations = config.Annotations.Where(a => a.Key == IsolationMarks.FirstId).ToDictionary(),
    };

    /// <summary>The result has none of the user's annotations, because these can change the flags of runsc.</summary>
    public RuntimeConfig Inner() => new RuntimeConfig
    {
        Process = Inside(config.Process!, InitSteps.IsAskedFor(config) ? [InitSteps.Path, OwnVerbs.Init, "--"] : []),
        Root = config.Root! with { Path = IsolationMarks.SandboxRoot },
        Hostname = config.Hostname,
        Domainname = config.Domainname,
        Linux = new LinuxConfig { Seccomp = OwnerFilter.Create() },
        Mounts =
        [
            .. config.Mounts.Where(mount => !IsOfHost(mount) && mount.Type is not ("cgroup" or "mqueue")),
            // runsc would keep an empty /tmp in its memory. It makes no mount there if it finds one of an unknown type.
            new MountConfig { Destination = "/tmp", Type = "of-image", Source = "/tmp" },
            .. HostMounts.Select((mount, index) => Bind(PlaceOf(index), mount.Destination,
                ["rbind", .. mount.Options.Where(option => option is "ro" or "rw" or "noexec" or "exec")])),
        ],
    };

    /// <summary>An empty /dev comes first, so that the mount points in it do not become files of the image.</summary>
    public IReadOnlyList<(string Source, string Target, bool IsDirectory)> Repeated(Func<string, bool> isDirectory) =>
    [
        (EmptyDev, "/dev", true),
        .. HostMounts.Select((mount, index) => (PlaceOf(index), mount.Destination, !MountOptions.Binds(mount)
            || isDirectory(Path.Join(mount.Source, MountOptions.Parse(mount, "mounts").Subdirectory)))),
    ];

    /// <summary>Returns a process of the outer container. It gets neither arguments nor variables from the user.
    /// </summary>
    public static ProcessConfig Around(ProcessConfig process, string[] command) => new ProcessConfig
    {
        Args = command, Env = ["HOME=/", "PATH=/bin"], Terminal = process.Terminal, OomScoreAdj = process.OomScoreAdj,
        NoNewPrivileges = true,
        Capabilities = DefaultProfile.CapabilitySets(
            [.. Enumerable.Range(0, LastCapability + 1).Select(CapabilityTable.Name)]),
    };

    public static ProcessConfig Inside(ProcessConfig process, string[] prefix) =>
        process with { Args = [.. prefix, .. process.Args], OomScoreAdj = null, ApparmorProfile = null };

    private static bool IsOfHost(MountConfig mount) =>
        MountOptions.Binds(mount) || mount is { Type: "tmpfs", Destination: not ("/dev" or "/dev/shm") };

    private static string PlaceOf(int index) => $"/mounts/{index}";

    private static MountConfig ReadOnly(string source, string target) => Bind(source, target, ["bind", "ro"]);

    private static MountConfig Bind(string source, string target, string[] options) =>
        new MountConfig { Destination = target, Type = "bind", Source = source, Options = options };

    private static MountConfig Tmpfs(string target) =>
        new MountConfig { Destination = target, Type = "tmpfs", Source = "tmpfs", Options = ["mode=755", "size=1m"] };
}
