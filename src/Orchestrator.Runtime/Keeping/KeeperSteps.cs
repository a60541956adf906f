using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Linux.Tapes;
using Orchestrator.Runtime.Planning;
using static Orchestrator.Runtime.Planning.KernelArguments;

namespace Orchestrator.Runtime.Keeping;

/// <summary>
/// The system calls that start this program again, in a new process. It runs there as the keeper, which supervises
/// containers, or as a launcher, which starts containers for the keeper.
/// </summary>
internal static class KeeperSteps
{
    /// <summary>The number of the descriptor by which the new process communicates with its parent.</summary>
    public const int Channel = LaunchDescriptors.ErrorPipeInChild;

    public static Tape Detach(CgroupLayout layout, string groupPath, int answer, int program, string[] arguments)
    {
        var tape = new Tape();
        tape.Add("", Syscall.setsid);
        CgroupSteps.Join(tape, layout, groupPath);
        var nothing = tape.Add("", Syscall.openat, HereDirectory, "/dev/null", Argument.Flags(OpenFlags.ReadWrite), 0);
        foreach (var stream in (ReadOnlySpan<int>)[0, 1, 2])
            tape.Add("", Syscall.dup3, nothing, stream, 0);
        // The keeper needs the descriptor of its program file to start launchers, the processes that start containers.
        // After an update on the disk, they must still run the same program as the keeper.
        Execute(tape, answer, program, keepsProgram: true, arguments);
        return tape;
    }

    public static Tape Launcher(int channel, int program, string[] arguments)
    {
        var tape = new Tape();
        Execute(tape, channel, program, keepsProgram: false, arguments);
        return tape;
    }

    // Blocks the signals that could end the new process, because only SIGKILL may end a keeper.
    private static void Execute(Tape tape, int channel, int program, bool keepsProgram, string[] arguments)
    {
        tape.Add("", Syscall.dup3, Argument.Named(channel, "channel"), Channel, 0);
        tape.Add("", Syscall.dup3, Argument.Named(program, "program"), Channel + 1, keepsProgram ? 0 : CloseOnExec);
        tape.Add("", Syscall.close_range, Channel + 2, Argument.Named(uint.MaxValue, "max"), 0);
        tape.Add("", Syscall.rt_sigprocmask, Argument.Named(2, "SIG_SETMASK"), SignalSet.Forwardable, Argument.Null, SignalSet.Size);
        tape.Add("", Syscall.execveat, Channel + 1, "", Argument.Of(arguments), Argument.Of([]), EmptyPath);
    }
}
