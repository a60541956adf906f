using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// The plan of a container's start: the limits of its cgroup, its new namespaces, and the system calls of the child
/// process.
/// </summary>
public sealed record ContainerPlan(IReadOnlyList<CgroupSetting> Limits, NamespaceKinds Namespaces, Tape Tape)
{
    /// <summary>
    /// True if the first child does not become the container's process. It only enters namespaces, clones that process,
    /// and ends.
    /// </summary>
    public bool ClonesAgain { get; init; }

    /// <summary>
    /// The user and group id maps that the parent writes when the child asks for them; null without a new user
    /// namespace.
    /// </summary>
    public UserMaps? Maps { get; init; }

    /// <summary>Problems that do not prevent the start. The OCI specification wants them to be reported only.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Compiles config.json to a plan. The result depends only on the configuration and the facts.</summary>
    /// <exception cref="RuntimeConfigException">The runtime cannot apply a field.</exception>
    public static ContainerPlan Compile(RuntimeConfig config, LaunchFacts facts)
    {
        ConfigChecks.Check(config);
        var process = ProcessSteps.WithEnvironment(config.Process!, facts);
        var namespaces = NamespaceTable.Read(config.Linux);
        var maps = UserMaps.Read(config.Linux, namespaces);
        var tape = new Tape();
        var credentials = new CredentialSteps(tape, process, facts, namespaces);
        var entry = new NamespaceSteps(tape, config, namespaces, facts);
        ProcessSteps.Begin(tape, facts);
        CgroupSteps.Join(tape, facts);
        credentials.OomScore();
        IsolationSteps.Add(tape, config, facts);
        entry.Enter();
        SysctlSteps.Add(tape, config, namespaces);
        credentials.Labels.Open();
        if (namespaces.IsNew(NamespaceKinds.Mount))
            Isolated(tape, config, process, facts, namespaces, credentials);
        else
            Confined(tape, config, process, facts, namespaces, credentials);
        return new ContainerPlan(CgroupSetting.From(config.Linux.Resources, facts.Cgroups), entry.ByLauncher, tape)
        {
            ClonesAgain = entry.NeedsIntermediate,
            Maps = maps,
            Warnings = credentials.Warnings,
        };
    }

    public override string ToString() => string.Concat(Warnings.Select(w => $"      warning: {w}\n")) + string.Concat(Limits.Select(l => l + "\n"))
        + $"      clone3({{{Namespaces}}})  # linux.namespaces\n" + Maps + Tape;

    // Plans a start with a new mount namespace: mounts the container's root there, and makes it the root directory by
    // pivot_root.
    private static void Isolated(
        Tape tape, RuntimeConfig config, ProcessConfig process, LaunchFacts facts, NamespaceTable namespaces, CredentialSteps credentials)
    {
        var steps = new ProcessSteps(tape, process, facts, InitSteps.IsAskedFor(config));
        var mounts = new MountSteps(tape, config, namespaces, facts);
        var root = BuildRoot(tape, config, facts, namespaces, mounts);
        if (HookTable.AnyOfCreate(config))
            new ReportSteps(tape, facts).Ask(ChildReports.CreateHooks, "hooks");
        steps.StandardStreams();
        if (process.Terminal)
            steps.Terminal(root);
        var workingDirectory = root.OpenOrMake("process.cwd", process.Cwd, isDirectory: true);
        mounts.MakeReadOnly();
        if (config.Root!.Readonly)
            RootSteps.MakeReadOnly(tape, root);
        if (facts.NoPivot)
            RootSteps.MoveOver(tape, root);
        else
            RootSteps.Pivot(tape, root);
        RootSteps.SharePivoted(tape, config, root);
        Finish(tape, config, steps, credentials, workingDirectory, facts, namespaces);
    }

    // Plans a start in an existing mount namespace. The mounts there stay as they are. The process only gets another
    // root directory, by chroot.
    private static void Confined(
        Tape tape, RuntimeConfig config, ProcessConfig process, LaunchFacts facts, NamespaceTable namespaces, CredentialSteps credentials)
    {
        ConfigChecks.CheckConfined(config);
        var steps = new ProcessSteps(tape, process, facts);
        var root = RootSteps.Open(tape, RootSteps.RootPath(config, facts));
        NamespaceSteps.BecomeRoot(tape, namespaces);
        if (HookTable.AnyOfCreate(config))
            new ReportSteps(tape, facts).Ask(ChildReports.CreateHooks, "hooks");
        steps.StandardStreams();
        var workingDirectory = root.OpenOrMake("process.cwd", process.Cwd, isDirectory: true);
        RootSteps.ChangeRoot(tape, root);
        Finish(tape, config, steps, credentials, workingDirectory, facts, namespaces);
    }

    private static void Finish(
        Tape tape, RuntimeConfig config, ProcessSteps steps, CredentialSteps credentials, Step workingDirectory, LaunchFacts facts, NamespaceTable namespaces)
    {
        credentials.Limits();
        SchedulingSteps.Add(tape, config.Process!);
        SchedulingSteps.Add(tape, config.Linux);
        steps.GiveStreams(namespaces.Has(NamespaceKinds.User));
        // Enter the working directory before the change of user, because root may enter directories that the user may
        // not.
        tape.Add("process.cwd", Syscall.fchdir, workingDirectory);
        credentials.Become(filters: config.Linux.Seccomp is not null);
        steps.Execute(credentials, config.Linux.Seccomp, startHooks: config.Hooks?.StartContainer.Count > 0);
    }

    private static RootDirectory BuildRoot(
        Tape tape, RuntimeConfig config, LaunchFacts facts, NamespaceTable namespaces, MountSteps mounts)
    {
        var devices = new DeviceSteps(tape, config, namespaces);
        mounts.OpenSources();
        devices.OpenSources();
        RootSteps.Separate(tape);
        var root = RootSteps.Mount(tape, config, facts);
        var init = InitSteps.IsAskedFor(config) ? InitSteps.Open(tape, facts.Program) : null;
        NamespaceSteps.BecomeRoot(tape, namespaces);
        SysctlSteps.AddAsInnerRoot(tape, config);
        mounts.Add(root);
        IsolationSteps.RepeatMounts(tape, root, facts);
        devices.Add(root);
        if (init is not null)
            InitSteps.Mount(root, init);
        var paths = new PathSteps(tape, root);
        paths.Mask(config.Linux.MaskedPaths);
        paths.MakeReadOnly(config.Linux.ReadonlyPaths);
        return root;
    }
}
