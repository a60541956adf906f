using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Oci.Runtime.Seccomp;
using Orchestrator.Runtime.Planning;
using Orchestrator.Runtime.Relaying;
using Orchestrator.Runtime.Sandboxing;

namespace Orchestrator.Runtime.Verbs;

/// <summary>Runs a command of <see cref="SandboxExec"/> inside gVisor. A sandbox keeps the program with which it has
/// started, so later releases must call this verb in the same way.</summary>
internal static class GuardVerb
{
    private const int Orders = LaunchDescriptors.FirstPreserved, Killed = 137, RoundsMost = 100;

    public static int Run(string[] args)
    {
        if (args.Length < 2)
            throw new UsageException("the command is missing");
        using var signals = BlockedSignals.Open();
        FileDescriptors.SetCloseOnExec(Orders, true);
        // runsc gives the filter of the sandbox only to its first process.
        var child = InitVerb.Launch(args[1..], out var exitCode, SeccompCompiler.Compile(OwnerFilter.Create()));
        if (child == 0)
            return exitCode;
        var status = Follow(child, signals);
        if (status is null || args[0] != SandboxExec.KeepChildren)
            KillSession();
        InitVerb.Reap(child);
        return status?.Code ?? Killed;
    }

    /// <returns>Null if the caller has ended before the command.</returns>
    private static ExitStatus? Follow(int child, SafeFileHandle signals)
    {
        Span<byte> order = stackalloc byte[1];
        while (true)
        {
            // The signals of a terminal reach the command by themselves.
            BlockedSignals.Take(signals);
            if (InitVerb.Reap(child) is { } status)
                return status;
            FileDescriptors.Poll([(signals.Number(), PollEvents.Readable), (Orders, PollEvents.Readable)], -1);
            if (FileDescriptors.Poll(Orders, PollEvents.Readable, 0) == PollEvents.None)
                continue;
            var hasEnded = FileDescriptors.Read(Orders, order) <= 0;
            Processes.SignalChild(child, hasEnded ? Signals.Kill : order[0]);
            if (hasEnded)
                return null;
        }
    }

    // gVisor gives each command a session of its own.
    private static void KillSession()
    {
        for (var round = 0; round < RoundsMost && FindOthers() is { Count: > 0 } others; round++)
        {
            others.ForEach(pid => Processes.SignalChild(pid, Signals.Kill));
            Thread.Sleep(1);
        }
    }

    private static List<int> FindOthers() =>
    [
        .. Directory.GetDirectories("/proc").Select(path => int.TryParse(Path.GetFileName(path), out var pid) ? pid : 0)
            .Where(pid => pid > 0 && pid != ProcessImage.Pid && Processes.SessionOf(pid) == ProcessImage.Pid),
    ];
}
