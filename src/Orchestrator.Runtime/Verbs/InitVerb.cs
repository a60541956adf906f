using System.Buffers.Binary;
using System.Collections;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Planning;
using Orchestrator.Runtime.Relaying;

namespace Orchestrator.Runtime.Verbs;

/// <summary>
/// Runs as pid 1 of a container that asks for an init process. It starts the command, forwards signals to it, reaps
/// orphaned processes, and ends with the command.
/// </summary>
internal static class InitVerb
{
    private const int NotFound = 127, CannotRun = 126, SetMask = 2, SignalInfoSize = 128;

    /// <summary>
    /// The value of ssi_code in a signal from the kernel, for example after Ctrl-C on the terminal. The command has
    /// already got such a signal, so it is not forwarded.
    /// </summary>
    private const int FromKernel = 0x80;

    public static int Run(string[] args)
    {
        string[] command = [.. args.SkipWhile(a => a == "--")];
        using var signals = BlockedSignals.Open();
        var child = Launch(command, out var exitCode);
        return child == 0 ? exitCode : ForwardSignalsUntilExit(signals.Number(), child);
    }

    /// <returns>The pid of the command, or 0 if it cannot run.</returns>
    public static int Launch(string[] command, out int exitCode, byte[]? filter = null)
    {
        exitCode = 0;
        using var errorPipe = LaunchPipes.Create();
        string[] environment = [.. Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(e => $"{e.Key}={e.Value}")];
        var tape = new Tape();
        tape.Add("", Syscall.rt_sigprocmask, Argument.Named(SetMask, "SIG_SETMASK"), SignalSet.Empty, Argument.Null, SignalSet.Size);
        tape.Add("", Syscall.rt_sigaction, Argument.Named(Signals.Pipe, "SIGPIPE"), Argument.Of(new byte[32], "SIG_DFL"), Argument.Null, SignalSet.Size);
        if (filter is not null)
            AddFilter(tape, filter);
        ProcessSteps.Execute(tape, ProcessSteps.Candidates(command, environment), command, environment);
        // Start the command without clone3, because Docker's seccomp profile refuses this system call.
        using var child = Launcher.Launch(tape, errorPipe.Writer.Number(), new CloneOptions(Plain: true));
        errorPipe.Writer.Dispose();
        if (Launcher.ReadFailure(errorPipe.Reader.Number()) is not { } failure)
            return child.Pid;
        FileDescriptors.Write(2, FailureText.Describe(tape, failure, command) + "\n");
        exitCode = failure.Errno == Errno.ENOENT ? NotFound : CannotRun;
        return 0;
    }

    // A kernel takes a filter only from a process that can gain no rights.
    private static void AddFilter(Tape tape, byte[] filter)
    {
        const int noNewPrivileges = 38, setFilter = 1, instructionSize = 8;
        tape.Add("", Syscall.prctl, Argument.Named(noNewPrivileges, "PR_SET_NO_NEW_PRIVS"), 1, 0, 0, 0);
        tape.Add("", Syscall.seccomp, Argument.Named(setFilter, "SET_MODE_FILTER"), 0,
            Argument.Program(filter, filter.Length / instructionSize, "filter"));
    }

    private static int ForwardSignalsUntilExit(int signals, int child)
    {
        Span<byte> info = stackalloc byte[SignalInfoSize];
        while (true)
        {
            FileDescriptors.Poll(signals, PollEvents.Readable, -1);
            while (FileDescriptors.Read(signals, info) == SignalInfoSize)
            {
                var signal = BinaryPrimitives.ReadInt32LittleEndian(info);
                if (signal == Signals.Child)
                {
                    if (Reap(child) is { } status)
                        return status.Code;
                }
                // Do not forward signals from the terminal. The command has already got them, because it is in the same
                // process group.
                else if (BinaryPrimitives.ReadInt32LittleEndian(info[8..]) != FromKernel)
                    Processes.SignalChild(child, signal);
            }
        }
    }

    /// <summary>Reaps all ended children, and returns the status of this one if it is among them.</summary>
    public static ExitStatus? Reap(int child)
    {
        ExitStatus? end = null;
        while (Processes.ReapAny() is { } ended)
            end = ended.Pid == child ? ended.Status : end;
        return end;
    }
}
