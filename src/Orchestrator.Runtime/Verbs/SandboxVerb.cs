using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Runtime.Containers;
using Orchestrator.Runtime.Planning;
using Orchestrator.Runtime.Relaying;
using Orchestrator.Runtime.Sandboxing;

namespace Orchestrator.Runtime.Verbs;

/// <summary>Runs as pid 1 of the container around a sandbox, so its death ends all processes of gVisor. gVisor's kernel
/// becomes its child. That passes signals to the user's program, and ends with its exit code.</summary>
internal static class SandboxVerb
{
    private const int Report = LaunchDescriptors.FirstPreserved, Failed = 125;

    public static int Run()
    {
        using var signals = BlockedSignals.Open(SignalSet.FaultMask);
        FileDescriptors.SetCloseOnExec(Report, true);
        var config = Container.ReadConfig("/");
        var binds = config.Mounts.Where(MountOptions.Binds);
        if (!TryStart(opensSockets: binds.Any(bind => FileSystem.Status(bind.Source!)?.Kind == FileKind.Socket)))
        {
            var log = File.Exists(Runsc.Log) ? File.ReadLines(Runsc.Log) : [];
            FileDescriptors.Write(Report, Runsc.Explain(log, config.Process!.Args[0]));
            return Failed;
        }
        var kernel = int.Parse(FileSystem.ReadText(Runsc.PidFile), CultureInfo.InvariantCulture);
        FileDescriptors.Write(Report, SandboxStart.Started);
        return Follow(kernel, signals);
    }

    private static bool TryStart(bool opensSockets)
    {
        // gVisor needs a descriptor for each file and socket of all its processes.
        FileDescriptors.RaiseLimit();
        var pid = InitVerb.Launch(Runsc.Run(opensSockets), out _);
        if (pid == 0)
            return false;
        using var runsc = Processes.OpenPidFd(pid);
        return Processes.Reap(runsc).Code == 0;
    }

    private static int Follow(int kernel, SafeFileHandle signals)
    {
        while (true)
        {
            if (InitVerb.Reap(kernel) is { } status)
                return status.Code;
            FileDescriptors.Poll(signals.Number(), PollEvents.Readable, -1);
            if (BlockedSignals.Take(signals) is { } signal and not Signals.Child)
                PassOn(kernel, signal);
        }
    }

    private static void PassOn(int kernel, int signal)
    {
        if (Runsc.PassesOn(signal))
        {
            Processes.SignalChild(kernel, signal);
            return;
        }
        try
        {
            InitVerb.Launch(Runsc.Signal(signal), out _);
        }
        catch (IOException e)
        {
            // The limit of processes may be reached, and the end of this process would end the sandbox.
            FileDescriptors.Write(2, $"orc-runtime: {Signals.Name(signal)} cannot be sent: {e.Message}\n");
        }
    }
}
