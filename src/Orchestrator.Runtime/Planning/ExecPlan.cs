using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Oci.Runtime;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Plans the system calls of a process that joins a running container. Programs in the container may be hostile, and
/// could try to get at the host through this process. So they cannot trace it, and it closes all descriptors before it
/// executes the command.
/// </summary>
internal static class ExecPlan
{
    private const int Dumpable = 4;

    /// <summary>
    /// Compiles the system calls. <paramref name="container"/> is a pidfd of the container's process.
    /// <paramref name="terminal"/> is the slave side of a terminal, or -1. <paramref name="hook"/> is the path of a
    /// hook that runs with the rights of the container's process; it is null for a command.
    /// </summary>
    public static Tape Compile(RuntimeConfig config, ProcessConfig process, LaunchFacts facts, int container, int terminal, bool endsWithParent, string? hook = null)
    {
        process = hook is null ? ProcessSteps.WithEnvironment(process, facts) : process;
        var tape = new Tape();
        var namespaces = NamespaceTable.Read(config.Linux);
        var steps = new ProcessSteps(tape, process, facts, program: hook);
        var credentials = new CredentialSteps(tape, process, facts, namespaces);
        ProcessSteps.Begin(tape, facts);
        tape.Add("", Syscall.setsid);
        tape.Add("", Syscall.prctl, Argument.Named(Dumpable, "PR_SET_DUMPABLE"), 0, 0, 0, 0);
        SchedulingSteps.Bind(tape, process.ExecCpuAffinity?.Initial, "process.execCPUAffinity.initial");
        CgroupSteps.Join(tape, facts);
        SchedulingSteps.Bind(tape, process.ExecCpuAffinity?.Final, "process.execCPUAffinity.final");
        credentials.OomScore();
        IsolationSteps.Add(tape, config, facts, terminal);
        credentials.Labels.Open();
        // Enter all namespaces except the pid namespace. A running process cannot enter that one, so the parent has
        // already created this process inside it.
        var kinds = namespaces.All & ~NamespaceKinds.Pid;
        var confined = namespaces.IsNew(NamespaceKinds.Mount) ? null
            : tape.Add("root.path", Syscall.openat, HereDirectory, $"/proc/{facts.ContainerPid}/root", Argument.Flags(PathOnly | OpenFlags.Directory), 0);
        tape.Add("linux.namespaces", Syscall.setns, Argument.Named(container, "container"), Argument.Named((long)kinds, kinds));
        if (confined is not null)
            RootSteps.ChangeRoot(tape, new RootDirectory(tape, confined));
        steps.StandardStreams();
        var top = tape.Add("root.path", Syscall.openat, HereDirectory, "/", Argument.Flags(PathOnly | OpenFlags.Directory), 0);
        var workingDirectory = new RootDirectory(tape, top).Open("process.cwd", process.Cwd, PathOnly | OpenFlags.Directory);
        if (terminal >= 0)
            steps.Attach(Argument.Named(terminal, "terminal"), "process.terminal");
        credentials.Limits();
        SchedulingSteps.Add(tape, process);
        SchedulingSteps.Add(tape, config.Linux);
        steps.GiveStreams(namespaces.Has(NamespaceKinds.User));
        tape.Add("process.cwd", Syscall.fchdir, workingDirectory);
        credentials.Become(filters: config.Linux.Seccomp is not null);
        if (endsWithParent)
            steps.EndWithParent();
        steps.Execute(credentials, config.Linux.Seccomp);
        return tape;
    }
}
