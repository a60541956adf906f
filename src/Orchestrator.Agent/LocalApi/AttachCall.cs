using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Engine.Containers;
using Orchestrator.Execution;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.Agent.LocalApi;

/// <summary>Handles one Attach call: it passes bytes between a client and a container. The container continues to run
/// when the client leaves.</summary>
internal sealed class AttachCall(
    ContainerAttachments attachments, IAsyncStreamReader<AttachInput> requests,
    IServerStreamWriter<ExecOutput> responses)
{
    public async Task RunAsync(CancellationToken stop)
    {
        if (!await requests.MoveNext(stop) || requests.Current.Start is not { } start)
            throw LocalRefusal.Invalid("the first message of an attach call must name the container");
        await using var container = await attachments.AttachAsync(start.Name, start.Stdin, start.Start, stop);
        if (start.Size is { } size)
            await container.Session.ResizeAsync((int)size.Columns, (int)size.Rows, stop);
        using var left = CancellationTokenSource.CreateLinkedTokenSource(stop);
        PassInputAsync(container, left).Detach();
        while (await NextAsync(container.Session, left.Token, stop) is { } piece)
            await responses.WriteAsync(Output(piece), stop);
        if (!left.IsCancellationRequested)
            await responses.WriteAsync(new ExecOutput { ExitCode = await container.WaitAsync(stop) }, stop);
    }

    /// <returns>The next output, or null when the container has ended or the client has left.</returns>
    private static async Task<AttachedPiece?> NextAsync(
        AttachSession session, CancellationToken left, CancellationToken stop)
    {
        try
        {
            return await session.ReadAsync(left);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task PassInputAsync(AttachedContainer container, CancellationTokenSource left)
    {
        try
        {
            while (await requests.MoveNext(left.Token))
                await PassAsync(requests.Current, container, left.Token);
            await left.CancelAsync();
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException or IOException
            or RpcException or InvalidOperationException or SocketException)
        {
            // The client has left, or the container no longer reads its input. The container continues to run in both
            // cases.
            return;
        }
    }

    private static async Task PassAsync(AttachInput input, AttachedContainer container, CancellationToken stop)
    {
        switch (input.KindCase)
        {
            case AttachInput.KindOneofCase.Stdin:
                await container.Session.WriteAsync(input.Stdin.Memory, stop);
                break;
            case AttachInput.KindOneofCase.StdinClosed:
                await container.Session.EndInputAsync(stop);
                break;
            case AttachInput.KindOneofCase.Resize:
                await container.Session.ResizeAsync((int)input.Resize.Columns, (int)input.Resize.Rows, stop);
                break;
            case AttachInput.KindOneofCase.Signal:
                container.Signal(input.Signal);
                break;
        }
    }

    private static ExecOutput Output(AttachedPiece piece)
    {
        if (piece.Stream == AttachedStream.Gap)
            return new() { Stderr = ByteString.CopyFromUtf8($"{ContainerAttachments.DescribeGap(piece)}\n") };
        // Copy the bytes, because the next piece overwrites this buffer.
        var bytes = ByteString.CopyFrom(piece.Bytes.Span);
        return piece.Stream == AttachedStream.Errors
            ? new ExecOutput { Stderr = bytes } : new ExecOutput { Stdout = bytes };
    }
}
