using Google.Protobuf;
using Orchestrator.Engine.Containers;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>Passes input and output between a command in a container and the user who started it with `orc
/// exec`.</summary>
internal sealed class ExecRelay(ExecSession session, Func<ExecOutput, Task> write, CancellationToken stopping) : IDisposable
{
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly TaskCompletionSource _abandoned = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _ended;

    public static ExecOptions OptionsOf(ExecStart start) => new ExecOptions([.. start.Command])
    {
        Tty = start.Tty,
        User = start.User,
        WorkingDirectory = start.WorkingDir,
        Environment = new Dictionary<string, string>(start.Environment),
    };

    public void Begin(ExecStart start)
    {
        if (start.Size is { } size)
            session.Resize(size.Columns, size.Rows);
        if (!start.Interactive)
            session.Input.Close();
    }

    /// <returns>Completes when the command has ended and its whole output has been sent.</returns>
    public async Task RunAsync()
    {
        var passing = Task.WhenAll(
            PassAsync(session.Output, b => new ExecOutput { Stdout = b }),
            PassAsync(session.Error, b => new ExecOutput { Stderr = b }));
        // The children of a killed command would keep its output open.
        if (await Task.WhenAny(passing, _abandoned.Task) != passing)
            await session.KillRemainingAsync();
        await passing;
        var code = await session.WaitAsync(stopping);
        _ended = true;
        if (!_abandoned.Task.IsCompleted)
            session.KeepChildren();
        await WriteAsync(new ExecOutput { ExitCode = code });
    }

    public Task TakeAsync(ExecInput? input)
    {
        switch (input?.KindCase)
        {
            case ExecInput.KindOneofCase.Stdin:
                return WriteInputAsync(input.Stdin);
            case ExecInput.KindOneofCase.StdinClosed:
                session.Input.Close();
                break;
            case ExecInput.KindOneofCase.Resize:
                session.Resize(input.Resize.Columns, input.Resize.Rows);
                break;
            case ExecInput.KindOneofCase.Signal:
                session.Signal(input.Signal);
                break;
        }
        return Task.CompletedTask;
    }

    /// <summary>Ends the command with all its processes, because its user has disconnected.</summary>
    public void Abandon()
    {
        if (!_ended)
            session.Signal(Linux.Signals.Kill);
        _abandoned.TrySetResult();
    }

    public void Dispose() => _writing.Dispose();

    private async Task WriteInputAsync(ByteString bytes)
    {
        try
        {
            await session.Input.WriteAsync(bytes.Memory, stopping);
            await session.Input.FlushAsync(stopping);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The command no longer reads its input. Ignore this, because it may still write output.
        }
    }

    private async Task PassAsync(Stream from, Func<ByteString, ExecOutput> wrap)
    {
        var buffer = new byte[Bursts.PieceBytes];
        int read;
        while ((read = await from.ReadAsync(buffer, stopping)) > 0)
            await WriteAsync(wrap(ByteString.CopyFrom(buffer, 0, read)));
    }

    private async Task WriteAsync(ExecOutput output)
    {
        await _writing.WaitAsync(stopping);
        try
        {
            await write(output);
        }
        finally
        {
            _writing.Release();
        }
    }
}
