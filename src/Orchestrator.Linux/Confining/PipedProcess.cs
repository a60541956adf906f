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
            _child = ConfinedStart.Run(command with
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
        _ended = Task.Factory.StartNew(
            AwaitEnd, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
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

    // Until the process is reaped, no other group can get its number.
    private ExitStatus AwaitEnd()
    {
        while (!Processes.WaitForExit(_child.PidFd, int.MaxValue))
        {
        }
        Processes.SignalChild(-_child.Pid, Signals.Kill);
        return Processes.Reap(_child.PidFd);
    }
}
