using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Containers;

/// <summary>
/// The parent's part in the start of a container. The child asks for steps that only its parent can do, such as writing
/// id maps. This ends when the child executes its program, waits for <c>start</c>, or fails.
/// </summary>
internal sealed class LaunchTalk(Container container, string bundle, RuntimeConfig config, ContainerPlan plan, LaunchFacts facts, ChildProcess child) : IDisposable
{
    /// <summary>
    /// The time limit for the next message of the child. A child that is silent for longer hangs on a mount or a
    /// device.
    /// </summary>
    private const int ReportTimeoutMs = 60_000;

    /// <summary>
    /// The container's process. If the first child only enters namespaces and clones this process, the property changes
    /// to the clone.
    /// </summary>
    public ChildProcess Child { get; private set; } = child;

    /// <summary>The master side of the container's terminal; null if config.json asks for no terminal.</summary>
    public SafeFileHandle? Terminal { get; private set; }

    /// <summary>
    /// True if a hook has run. It may have told other programs about the container. So the poststop hooks must run at
    /// the end, even if the start fails.
    /// </summary>
    public bool HooksRan { get; private set; }

    /// <summary>Is called once, as soon as the pid of the container's process is known.</summary>
    public required Action<ChildProcess> Known { get; init; }

    /// <summary>Waits until a child has ended, and reaps it if this process is its parent.</summary>
    public required Action<ChildProcess> Await { get; init; }

    /// <exception cref="RefusedException">A step of the child, a hook or an answer failed. The child may still
    /// exist.</exception>
    public void Run(int errorPipe)
    {
        if (!plan.ClonesAgain)
            Known(Child);
        while (true)
        {
            if (FileDescriptors.Poll(errorPipe, PollEvents.Readable, ReportTimeoutMs) == PollEvents.None)
                throw new RefusedException($"container {container.Id} has not started within {ReportTimeoutMs / 1000} s");
            var report = Launcher.ReadFailure(errorPipe);
            if (report is null or { StepIndex: (int)ChildReports.ReadyToStart })
                return;
            if (report.Value.StepIndex >= 0)
                throw new RefusedException(FailureText.Describe(plan.Tape, report.Value, config.Process!.Args));
            Answer(report.Value.StepIndex, report.Value.Errno);
        }
    }

    public void Dispose() => Child.Dispose();

    private void Answer(int kind, int number)
    {
        switch (kind)
        {
            case (int)ChildReports.Cloned:
                TakeOver(number);
                return;
            case (int)ChildReports.MapsWanted:
                MapWriter.Write(Child.Pid, plan.Maps!, config.Process!);
                break;
            case (int)ChildReports.CopyWanted:
                WithHidden(TreeCopy.Run);
                break;
            case (int)ChildReports.ModeWanted:
                WithHidden(TreeCopy.CopyMode);
                break;
            case (int)ChildReports.MappingWanted:
                MappedTrees.Map(config, number, Child.PidFd);
                break;
            case (int)ChildReports.CreateHooks:
                RunCreateHooks();
                break;
            case (int)ChildReports.TerminalReady:
                Terminal = FileDescriptors.TakeFrom(Child.PidFd, LaunchDescriptors.TerminalInChild);
                break;
            case (int)ChildReports.ListenerReady:
                SeccompListener.Send(config, Child, number, Hooks.State("creating", Child.Pid));
                break;
            case (int)ChildReports.StartHooks:
                HooksRan = true;
                Hooks.RunStart(Child.Pid);
                break;
            default:
                throw new InvalidOperationException($"a child reports {kind}");
        }
        FileDescriptors.Write(facts.Descriptors.TerminalAnswer, "."u8);
    }

    private HookRunner Hooks => new(container.Id, bundle, config, facts);

    private void TakeOver(int pid)
    {
        var clone = new ChildProcess(pid, LaunchPipes.MoveUp(Processes.OpenPidFd(pid)));
        using var intermediate = Child;
        Child = clone;
        Known(Child);
        FileDescriptors.Write(facts.Descriptors.TerminalAnswer, "."u8);
        Await(intermediate);
    }

    private void RunCreateHooks()
    {
        NetDeviceMoves.Run(config.Linux.NetDevices, Child.Pid);
        if (config.Hooks is not { } hooks)
            return;
        HooksRan = true;
        Hooks.Run(hooks.Prestart, "hooks.prestart", "creating", Child.Pid);
        Hooks.Run(hooks.CreateRuntime, "hooks.createRuntime", "creating", Child.Pid);
        Hooks.RunCreateContainer(Child.Pid);
    }

    private void WithHidden(Action<SafeFileHandle, SafeFileHandle> copy)
    {
        using var source = FileDescriptors.TakeFrom(Child.PidFd, LaunchDescriptors.CopySourceInChild);
        using var target = FileDescriptors.TakeFrom(Child.PidFd, LaunchDescriptors.CopyTargetInChild);
        copy(source, target);
    }
}
