using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Checkpoints;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Keeping;
using Orchestrator.Runtime.Planning;
using Orchestrator.Runtime.Sandboxing;

namespace Orchestrator.Runtime.Verbs;

/// <summary>
/// Starts a container's process: writes state.json, makes the cgroup, clones the process, and does the steps that only
/// the parent can do. If a step fails, the container's files, cgroup and process are removed.
/// </summary>
public sealed class ContainerLaunch(Container container, string bundle, RuntimeConfig config, string program)
{
    /// <summary>The time limit for the end of a killed child. A child that takes longer hangs in the kernel.</summary>
    private const int EndTimeoutMs = 60_000;

    private KeptRecord? _kept;

    public ContainerRecord? Record { get; private set; }

    public LaunchOptions Options { get; init; } = new();

    /// <summary>The master side of the container's terminal; null if config.json asks for no terminal.</summary>
    public SafeFileHandle? Terminal { get; private set; }

    public static string CgroupPath(RuntimeConfig config, string id) =>
        config.Linux.CgroupsPath is { Length: > 0 } path ? "/" + path.Trim('/') : "/orchestrator/" + id;

    /// <summary>
    /// The name of the session keyring that all processes of a container share. It is the name that runc uses.
    /// </summary>
    public static string KeyringOf(string id) => "_ses." + id;

    public static LaunchFacts Facts(RuntimeConfig config, string bundle, string id, LaunchDescriptors descriptors) => new()
    {
        Bundle = bundle,
        HomeOf = uid => ImageUsers.HomeOf(config, bundle, uid),
        Grantable = Capabilities.Permitted(),
        HasAppArmor = SecurityModules.HasAppArmor,
        HasSelinux = SecurityModules.HasSelinux,
        Cgroups = Container.Cgroups,
        CgroupPath = CgroupPath(config, id),
        KindOf = path => FollowingKind(path),
        LastCapability = int.Parse(FileSystem.ReadText("/proc/sys/kernel/cap_last_cap"), CultureInfo.InvariantCulture),
        OomScoreAdj = config.Process?.OomScoreAdj is null ? 0 : int.Parse(File.ReadAllText("/proc/self/oom_score_adj"), CultureInfo.InvariantCulture),
        Descriptors = descriptors,
    };

    /// <summary>
    /// Starts the process. The child writes errors to <paramref name="errorPipe"/>, and closes it by executing its
    /// program. This process closes its own writing end, because the reader would otherwise never see the end of the
    /// pipe.
    /// </summary>
    public ChildProcess Start(Pipe errorPipe, LaunchDescriptors descriptors)
    {
        container.Claim();
        try
        {
            return StartClaimed(errorPipe, descriptors, waitsForStart: false);
        }
        catch
        {
            container.Release();
            throw;
        }
    }

    /// <summary>
    /// Starts the process for the keeper (<c>orc-runtime keeper</c>), which supervises containers. The keeper becomes
    /// the parent of the new process. The caller must send it <paramref name="streams"/>.
    /// </summary>
    internal ChildProcess StartKept(KeptRecord kept, bool hasInput, out LaunchStreams streams)
    {
        container.Claim();
        _kept = kept;
        LaunchStreams? made = null;
        try
        {
            using var errorPipe = LaunchPipes.Create();
            using var goPipe = LaunchPipes.Create();
            streams = made = LaunchStreams.Create(container, config.Process?.Terminal == true, hasInput);
            var (input, output, errors) = made.Theirs;
            return StartClaimed(errorPipe, new LaunchDescriptors(errorPipe.Writer.Number(), goPipe.Reader.Number(), goPipe.Writer.Number(), input, output, errors), waitsForStart: false);
        }
        catch
        {
            made?.Dispose();
            container.Release();
            throw;
        }
    }

    private ChildProcess StartClaimed(Pipe errorPipe, LaunchDescriptors descriptors, bool waitsForStart)
    {
        var facts = Facts(config, bundle, container.Id, descriptors) with
        {
            WaitsForStart = waitsForStart,
            Program = program,
            Keyring = Options.NewKeyring ? KeyringOf(container.Id) : null,
            NoPivot = Options.NoPivot,
        };
        using var overlay = new MappedOverlay();
        facts = facts with { MappedRoot = overlay.Open(config, facts) };
        using var sandbox = SandboxConfig.IsAskedFor(config) ? new SandboxStart() : null;
        if (sandbox is not null)
            (config, facts) = sandbox.Prepare(config, facts, ChooseSandboxPath());
        using var trees = MappedTrees.Open(config, facts);
        facts = facts with { MappedTrees = trees.Numbers };
        var plan = ContainerPlan.Compile(config, facts);
        foreach (var warning in plan.Warnings)
            FileDescriptors.Write(2, $"orc-runtime: warning: {warning}\n");
        var cgroup = new Cgroup(facts.Cgroups, facts.CgroupPath);
        if (new CgroupFreezer(facts.Cgroups, cgroup).StopsNewProcesses())
            throw new RuntimeConfigException("linux.cgroupsPath",
                $"the cgroup {facts.CgroupPath} is frozen, so the container could not run in it; thaw it first, or "
                + "choose another one");
        Record = new ContainerRecord
        {
            Id = container.Id,
            Bundle = bundle,
            CgroupPath = facts.CgroupPath,
            CreatedAtUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            Kept = _kept,
        };
        container.Save(Record);
        container.KeepConfig(bundle);
        try
        {
            cgroup.Create();
            LimitWriter.Write(cgroup, plan.Limits);
            if (_kept is not null && ContainerRestore.IsAskedFor(config))
                return Restore(facts);
            return Clone(plan, cgroup, facts, errorPipe, sandbox);
        }
        catch
        {
            cgroup.KillAll();
            cgroup.Remove();
            KeeperGroup.RemoveShared(facts.Cgroups, cgroup.Path);
            throw;
        }
    }

    /// <summary>
    /// Prepares the process for <c>create</c>. Before it executes its program, it waits until <c>start</c> writes a
    /// byte into the FIFO at <see cref="Container.GoPipePath"/>.
    /// </summary>
    public ChildProcess StartWaiting()
    {
        container.Claim();
        try
        {
            FileSystem.MakeNode(container.GoPipePath, FileKind.Fifo, 0x180);
            FileSystem.MakeNode(container.ErrorPipePath, FileKind.Fifo, 0x180);
            // Open the reader first, because opening a FIFO for writing blocks until it has a reader. Open the go pipe
            // for reading and writing. Without a writer, the child would read an end of file and not wait for
            // <c>start</c>.
            var reader = LaunchPipes.MoveUp(FileSystem.Open(container.ErrorPipePath, OpenFlags.ReadOnly | OpenFlags.NonBlocking), Options.Preserved);
            using var errorPipe = new Pipe(reader, LaunchPipes.MoveUp(FileSystem.Open(container.ErrorPipePath, OpenFlags.WriteOnly), Options.Preserved));
            using var go = LaunchPipes.MoveUp(FileSystem.Open(container.GoPipePath, OpenFlags.ReadWrite), Options.Preserved);
            return StartClaimed(errorPipe, Options.Streams(errorPipe.Writer.Number(), go.Number(), go.Number()), waitsForStart: true);
        }
        catch
        {
            container.Release();
            throw;
        }
    }

    private ChildProcess Clone(
        ContainerPlan plan, Cgroup cgroup, LaunchFacts facts, Pipe errorPipe, SandboxStart? sandbox)
    {
        using var unified = facts.Cgroups.Unified is { } u ? FileSystem.Open(u.Directory(cgroup.Path), OpenFlags.Path | OpenFlags.Directory) : null;
        var child = Launcher.Launch(plan.Tape, facts.Descriptors.ErrorPipeNumber, new CloneOptions(plan.Namespaces, unified?.Number() ?? -1, Sibling: _kept is not null));
        errorPipe.Writer.Dispose();
        var talk = new LaunchTalk(container, bundle, config, plan, facts, child) { Known = Remember, Await = Await };
        var hasStarted = false;
        try
        {
            talk.Run(errorPipe.Reader.Number());
            sandbox?.Await();
            Terminal = talk.Terminal;
            hasStarted = true;
            if (!facts.WaitsForStart)
                new HookRunner(container.Id, bundle, config, facts).Run(config.Hooks?.Poststart ?? [], "hooks.poststart", "running", talk.Child.Pid);
            return talk.Child;
        }
        catch
        {
            Processes.Signal(talk.Child.PidFd, Signals.Kill);
            Await(talk.Child);
            talk.Dispose();
            if (talk.HooksRan || hasStarted)
                new HookRunner(container.Id, bundle, config, facts).RunPoststop();
            throw;
        }
    }

    private string ChooseSandboxPath() =>
        (_kept is null ? null : SecretVariables.ClearSandboxPath(config)) ?? container.SandboxPath;

    private ChildProcess Restore(LaunchFacts facts)
    {
        var child = new ContainerRestore(container, config, facts).Run();
        Remember(child);
        return child;
    }

    private void Remember(ChildProcess child)
    {
        Record = Record! with { Pid = child.Pid, StartTime = Processes.StartTime(child.Pid) ?? 0 };
        container.Save(Record);
    }

    /// <summary>
    /// Kills a container that was just started, and removes its files. This is done if the keeper was killed during the
    /// start, because no process would then supervise the container.
    /// </summary>
    internal void Undo(ChildProcess child)
    {
        Processes.Signal(child.PidFd, Signals.Kill);
        Await(child);
        var group = Container.CgroupOf(Record!);
        group.KillAll();
        group.Remove();
        container.Release();
    }

    private void Await(ChildProcess child)
    {
        if (_kept is null)
            Processes.Reap(child.PidFd);
        else
            Processes.WaitForExit(child.PidFd, EndTimeoutMs);
    }

    private static FileKind? FollowingKind(string path) =>
        Directory.Exists(path) ? FileKind.Directory : File.Exists(path) ? FileKind.Regular : FileSystem.Status(path)?.Kind;
}
