using System.IO.Pipes;
using System.Runtime.InteropServices;
using Orchestrator.Linux.Tapes;

namespace Orchestrator.Linux.Confining;

/// <summary>A confined process whose input and output are pipes. Disposing it kills it, together with its children.
/// </summary>
public sealed class PipedProcess : IAsyncDisposable
{
    private readonly AnonymousPipeServerStream _input = new AnonymousPipeServerStream(PipeDirection.Out),
        _output = new AnonymousPipeServerStream(PipeDirection.In);

    private readonly AnonymousPipeServerStream? _errors;
    private readonly ChildProcess _child;
    private readonly Task<ExitStatus> _ended;

    /// <param name="command">The program.</param>
    /// <param name="readsErrors">If false, the process writes its errors to those of this one.</param>
    /// <exception cref="LinuxException">The process cannot be started.</exception>
    public PipedProcess(ConfinedCommand command, bool readsErrors = false)
    {
        _errors = readsErrors ? new AnonymousPipeServerStream(PipeDirection.In) : null;
        try
        {
            (_child, _ended) = Start(command with
            {
                Descriptors = Pipes.Index().ToDictionary(p => p.Index, SafeHandle (p) => p.Item.ClientSafePipeHandle),
            });
        }
        catch
        {
            Pipes.ForEach(pipe => pipe.Dispose());
            throw;
        }
        finally
        {
            Pipes.ForEach(pipe => pipe.DisposeLocalCopyOfClientHandle());
        }
    }

    public Stream Input => _input;

    public Stream Output => _output;

    public Stream Errors => _errors ?? Stream.Null;

    public Task<ExitStatus> Ended => _ended;

    private List<AnonymousPipeServerStream> Pipes => _errors is null ? [_input, _output] : [_input, _output, _errors];

    public async ValueTask DisposeAsync()
    {
        Processes.Signal(_child.PidFd, Signals.Kill);
        await _ended;
        _child.Dispose();
        Pipes.ForEach(pipe => pipe.Dispose());
    }

    // An isolated process dies with the thread that has started it, and a thread of the pool may end at any time.
    private static (ChildProcess, Task<ExitStatus>) Start(ConfinedCommand command)
    {
        var start = new Task<ChildProcess>(() => ConfinedStart.Run(command));
        var ended = Task.Factory.StartNew(
            () =>
            {
                start.RunSynchronously(TaskScheduler.Default);
                return start.IsCompletedSuccessfully ? AwaitEnd(start.Result) : default;
            }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return (start.GetAwaiter().GetResult(), ended);
    }

    // Until the process is reaped, no other group can get its number.
    private static ExitStatus AwaitEnd(ChildProcess child)
    {
        while (!Processes.WaitForExit(child.PidFd, int.MaxValue))
        {
        }
        Processes.SignalChild(-child.Pid, Signals.Kill);
        return Processes.Reap(child.PidFd);
    }
}
