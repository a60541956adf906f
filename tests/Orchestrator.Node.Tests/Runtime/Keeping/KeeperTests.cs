using System.Diagnostics;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Keeping;
using Orchestrator.Linux;
using Orchestrator.Runtime.Keeping;
using Xunit;

namespace Orchestrator.Tests.Runtime.Keeping;

public sealed class KeeperTests
{
    private const int PatienceMs = 30_000, LeaseMs = 600_000;

    [Fact]
    public void A_stop_signal_that_is_due_during_a_start_is_sent_when_the_process_runs()
    {
        using var nothing = new SafeFileHandle();
        using var keeper = new Keeper(new KeeperOptions("/no/such", "none", "", "", nothing, nothing));
        var request = new StartRequest("c", "", "/no/such/log", LogBytesMax: 1, LogFilesMax: 1, InputMode.None)
        {
            LeaseMs = LeaseMs,
            LeaseFromMs = BootClock.NowMs,
            GraceMs = LeaseMs,
            StopSignal = Signals.Terminate,
        };
        var container = new KeptContainer(keeper, request);
        keeper.Add(container);
        keeper.Renew(request.LeaseFromMs);
        using var process = Process.Start("sleep", "1000");
        using var pipe = FileDescriptors.CreatePipe();
        int[] streams = [FileDescriptors.Copy(pipe.Reader.Number(), true),
            FileDescriptors.Copy(pipe.Reader.Number(), true)];
        var answer = new LaunchAnswer(new RunningProcess("c", process.Id, 0), HasTerminal: false, HasInput: false, "");
        keeper.HasStarted(container, answer, streams);
        var hasEnded = process.WaitForExit(PatienceMs);
        process.Kill();
        Assert.True(hasEnded);
        Assert.Equal(128 + Signals.Terminate, process.ExitCode);
    }
}
