using System.Runtime.InteropServices;
using Orchestrator.Linux;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Tapes;
using Xunit;

namespace Orchestrator.Tests.Linux;

/// <summary>A child that runs no new program keeps all descriptors of this process. Another test that starts a program
/// would wait for the end of such a pipe, and block all signals meanwhile. So these tests run alone.</summary>
[Collection(nameof(ProcessesTests))]
[CollectionDefinition(nameof(ProcessesTests), DisableParallelization = true)]
public sealed class ProcessesTests
{
    private const int PatienceMs = 30_000;

    [DllImport("libc")] private static extern int gettid();
    [DllImport("libc")] private static extern int tgkill(int process, int thread, int signal);

    /// <summary>Each child that ends sends a signal, and the kernel gives it to any thread of this process.</summary>
    [Fact]
    public void A_process_has_ended_if_its_pid_now_belongs_to_a_thread()
    {
        var threads = Directory.GetDirectories("/proc/self/task").Select(Path.GetFileName);

        Assert.All(threads, id => Assert.Null(Processes.Find(int.Parse(id!, provider: null), startTime: 1)));
    }

    [Fact]
    public void Waiting_for_an_exit_goes_on_after_a_signal()
    {
        using var pipe = FileDescriptors.CreatePipe();
        using var child = Launcher.Launch(ExitAfterReading(pipe), -1, new CloneOptions());
        using var isHandled = new ManualResetEventSlim();
        using var registration = PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => isHandled.Set());
        var (threadId, hasEnded) = (0, false);
        var waiter = new Thread(() =>
        {
            Volatile.Write(ref threadId, gettid());
            hasEnded = Processes.WaitForExit(child.PidFd, PatienceMs);
        });
        waiter.Start();
        Wait.Until(() => IsInPoll(Volatile.Read(ref threadId)));
        Assert.Equal(0, tgkill(Environment.ProcessId, threadId, Signals.WindowChange));
        Assert.True(isHandled.Wait(PatienceMs, TestContext.Current.CancellationToken));
        FileDescriptors.Write(pipe.Writer.Number(), "."u8);
        waiter.Join();
        Assert.True(hasEnded);
        Assert.Equal(0, Processes.Reap(child.PidFd).Code);
    }

    [Fact]
    public void Waiting_for_an_exit_ends_after_its_time()
    {
        using var pipe = FileDescriptors.CreatePipe();
        using var child = Launcher.Launch(ExitAfterReading(pipe), -1, new CloneOptions());
        Assert.False(Processes.WaitForExit(child.PidFd, 1));
        FileDescriptors.Write(pipe.Writer.Number(), "."u8);
        Assert.Equal(0, Processes.Reap(child.PidFd).Code);
    }

    private static Tape ExitAfterReading(Pipe pipe)
    {
        var tape = new Tape();
        tape.Add("", Syscall.read, pipe.Reader.Number(), Argument.Of(new byte[1], "buffer"), 1);
        tape.Add("", Syscall.exit, 0);
        return tape;
    }

    // The file begins with the number of the system call in which the thread waits; 7 is poll.
    private static bool IsInPoll(int thread) =>
        thread > 0 && File.ReadAllText($"/proc/self/task/{thread}/syscall").StartsWith("7 ", StringComparison.Ordinal);
}
