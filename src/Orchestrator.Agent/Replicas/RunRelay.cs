using Google.Protobuf;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>Passes the streams of an attached run between its container and its client. The program goes on if the
/// client leaves, but its input ends, and its terminal hangs up. A debug shell is killed then.</summary>
internal sealed class RunRelay(Container container, AttachSession session, Func<ExecOutput, Task> write)
{
    /// <summary>Sends an empty message once the program runs, then its output, and at last its exit code.</summary>
    public async Task RunAsync(ExecStart start, CancellationToken left)
    {
        try
        {
            await session.WhenAttachedAsync(left);
            if (start.Size is { } size)
                await session.ResizeAsync((int)size.Columns, (int)size.Rows, left);
            await write(new ExecOutput());
            while (await session.ReadAsync(left) is { } piece)
                await write(OutputOf(piece));
            await container.Ended.WaitAsync(left);
            await write(new ExecOutput { ExitCode = container.Record.Exit?.ExitCode ?? 0 });
        }
        finally
        {
            if ((start.Tty || start.Debugs) && container.State == ContainerState.Running)
                container.Signal(start.Debugs ? Linux.Signals.Kill : Linux.Signals.Hangup);
        }
    }

    public async Task TakeAsync(ExecInput? input, CancellationToken left)
    {
        try
        {
            await (input?.KindCase switch
            {
                ExecInput.KindOneofCase.Stdin => session.WriteAsync(input.Stdin.Memory, left),
                ExecInput.KindOneofCase.StdinClosed => session.EndInputAsync(left),
                ExecInput.KindOneofCase.Resize =>
                    session.ResizeAsync((int)input.Resize.Columns, (int)input.Resize.Rows, left),
                _ => Task.CompletedTask,
            });
        }
        catch (Exception e) when (e is System.Net.Sockets.SocketException or ObjectDisposedException)
        {
            // The program has ended without reading all of its input, and its output may still be on its way.
        }
    }

    private static ExecOutput OutputOf(AttachedPiece piece) => piece.Stream switch
    {
        AttachedStream.Output => new ExecOutput { Stdout = ByteString.CopyFrom(piece.Bytes.Span) },
        AttachedStream.Errors => new ExecOutput { Stderr = ByteString.CopyFrom(piece.Bytes.Span) },
        _ => throw new ContainerException($"{piece.Missed} bytes of the output were lost"),
    };
}
