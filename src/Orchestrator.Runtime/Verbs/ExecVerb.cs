using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Planning;
using Orchestrator.Runtime.Relaying;
using Orchestrator.Runtime.Sandboxing;

namespace Orchestrator.Runtime.Verbs;

/// <summary>
/// Runs a command in a running container. Returns the command's exit code, 127 if the command does not exist, or 126 if
/// it cannot run.
/// </summary>
internal static class ExecVerb
{
    private const int NotFound = 127, CannotRun = 126;

    private static readonly string[] s_flags =
        ["--tty", "-t", "--detach", "-d", "--no-new-privs", "--ignore-paused", SandboxExec.KeepChildren];
    private static readonly string[] s_values =
    [
        "--user", "-u", "--additional-gids", "-g", "--cwd", "--env", "-e", "--env-from", "--cap", "-c", "--apparmor", "--process-label", "--cgroup", "--process", "-p",
        "--resize-pipe", "--pid-file", "--console-socket", "--preserve-fds",
    ];

    public static int Run(string root, string[] args)
    {
        Resealing.Ensure();
        var arguments = Arguments.Parse(args, s_flags, s_values, 1);
        var container = new Container(root, arguments.Operand(0, "the container's id"));
        var record = container.RequireRecord();
        using var target = LaunchPipes.MoveUp(container.RequireProcess(record, "exec in"));
        CheckPaused(container, record, arguments);
        var config = record.Kept is null ? container.Config : SecretVariables.AddTo(container.Config);
        var process = ExecProcess.From(config, arguments);
        var detaches = arguments.Has("--detach", "-d");
        ConsoleSocket.Check(arguments, process.Terminal, detaches);
        var options = LaunchOptions.From(arguments);
        using var terminal = process.Terminal ? ExecTerminal.Open(record.Pid, process.ConsoleSize) : null;
        using var errorPipe = LaunchPipes.Create(options.Preserved);
        using var goPipe = FilterTalk.NeedsAnswers(config) ? LaunchPipes.Create(options.Preserved) : null;
        var facts = ExecGroups.Enter(record, arguments, Facts(container, record, config, options.Streams(errorPipe.Writer.Number(), goPipe?.Reader.Number() ?? -1, goPipe?.Writer.Number() ?? -1)));
        using var sandbox = SandboxConfig.IsAskedFor(config) ? new SandboxExec() : null;
        if (sandbox is not null)
            (config, process, facts) = sandbox.Prepare(config, process, facts, arguments);
        var tape = ExecPlan.Compile(config, process, facts, target.Number(), terminal?.Slave.Number() ?? -1, !detaches);
        using var child = Launch(config, target, tape, facts, record);
        errorPipe.Writer.Dispose();
        terminal?.Slave.Dispose();
        var state = new HookRunner(container.Id, record.Bundle, config, facts).State("running", record.Pid);
        if (FilterTalk.Follow(errorPipe.Reader.Number(), facts.Descriptors.TerminalAnswer, config, child, state) is { } failure)
            throw Refused(tape, failure, process);
        return WaitForEnd(arguments, child, terminal, detaches, sandbox);
    }

    private static LaunchFacts Facts(Container container, ContainerRecord record, RuntimeConfig config, LaunchDescriptors descriptors) =>
        ContainerLaunch.Facts(config, record.Bundle, container.Id, descriptors) with
        {
            CgroupPath = record.CgroupPath,
            ContainerPid = record.Pid,
            Keyring = ContainerLaunch.KeyringOf(container.Id),
        };

    // Refuses a command in a paused container. It would be created in the frozen cgroup, and the caller would wait
    // until somebody resumes the container.
    private static void CheckPaused(Container container, ContainerRecord record, Arguments arguments)
    {
        if (!arguments.Has("--ignore-paused") && Container.FreezerOf(record).StopsNewProcesses())
            throw new RefusedException(
                $"cannot exec in container {container.Id}: it is paused; resume it first, or use --ignore-paused");
    }

    private static int WaitForEnd(
        Arguments arguments, ChildProcess child, ExecTerminal? terminal, bool detaches, SandboxExec? sandbox)
    {
        if (arguments.Value("--pid-file") is { } pidFile)
            File.WriteAllText(pidFile, child.Pid.ToString(CultureInfo.InvariantCulture));
        ConsoleSocket.Send(arguments, terminal?.Master);
        if (detaches)
            return 0;
        using var signals = sandbox is null ? SignalForwarding.To(child.PidFd) : SignalForwarding.To(sandbox.Signal);
        if (terminal is not null)
            TerminalRelay.Run(terminal.Master, child.PidFd, arguments.Value("--resize-pipe"));
        return Processes.Reap(child.PidFd).Code;
    }

    private static ChildProcess Launch(RuntimeConfig config, SafeFileHandle target, Tape tape, LaunchFacts facts, ContainerRecord record)
    {
        if (!config.Linux.Namespaces.Any(n => n.Type == "pid"))
            return LaunchInGroup(tape, facts, record);
        // From here on, new child processes are created in the container's pid namespace. The kernel lets this process
        // create no new threads until it is back in its own, so no other work must be done here.
        using var own = FileSystem.Open("/proc/self/ns/pid", OpenFlags.ReadOnly);
        Namespaces.Enter(target, NamespaceKinds.Pid);
        var child = LaunchInGroup(tape, facts, record);
        Namespaces.Enter(own, NamespaceKinds.Pid);
        return child;
    }

    private static ChildProcess LaunchInGroup(Tape tape, LaunchFacts facts, ContainerRecord record)
    {
        try
        {
            return LaunchInGroup(tape, facts);
        }
        // The container may have moved its processes into cgroups below its own. Cgroup version 2 then refuses
        // processes in the container's own cgroup. So start the command in the cgroup of the container's first process.
        catch (LinuxException e) when (e.Errno == Errno.EBUSY && ExecGroups.UnifiedPathOf(record.Pid) is { } deeper)
        {
            return LaunchInGroup(tape, facts with { CgroupPath = deeper });
        }
    }

    private static ChildProcess LaunchInGroup(Tape tape, LaunchFacts facts)
    {
        using var unified = facts.Cgroups.Unified is { } u ? FileSystem.Open(u.Directory(ExecGroups.UnifiedPath(facts)), OpenFlags.Path | OpenFlags.Directory) : null;
        return Launcher.Launch(tape, facts.Descriptors.ErrorPipeNumber, new CloneOptions(CgroupFd: unified?.Number() ?? -1));
    }

    private static RefusedException Refused(Tape tape, TapeFailure failure, ProcessConfig process)
    {
        var isCommand = tape.Steps[failure.StepIndex].Call == Syscall.execve;
        return new RefusedException("exec failed: " + FailureText.Describe(tape, failure, process.Args), isCommand && failure.Errno is Errno.ENOENT or Errno.ENOTDIR ? NotFound : CannotRun);
    }
}
