using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.Http.Http1;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Contexts;

/// <summary>Passes an HTTP/3 request to a replica, and the response to the client.</summary>
internal sealed class ContextExchange(HttpContext context, Gateway gateway, ForwardingHeaders forwarding)
    : Exchange(gateway, forwarding)
{
    private const int BufferSize = 64 << 10;

    private CancellationTokenRegistration _leaving;
    private ContextBody? _body;
    private Task? _sending;

    protected override bool HasClientLeft => context.RequestAborted.IsCancellationRequested;

    /// <summary>
    /// Waits until no code reads the request's body any more. Kestrel forbids such reads after the end of the request.
    /// </summary>
    public async ValueTask FinishAsync()
    {
        Release();
        if (_sending is not null)
            await _sending;
    }

    protected override void BeginBody(BackendConnection connection)
    {
        if (Request.Body.Kind == BodyKind.None || Request.IsUpgrade)
            return;
        _body = new ContextBody(context, Request.Body.Kind == BodyKind.Chunked);
        _sending = _body.SendAsync(connection);
    }

    protected override bool EndBody()
    {
        if (_sending is { IsCompleted: false })
            context.Request.BodyReader.CancelPendingRead();
        return _sending is null or { IsCompleted: true } && _body is not { IsCut: true };
    }

    protected override void WaitFor(BackendConnection connection) =>
        _leaving = context.RequestAborted.UnsafeRegister(static c => ((BackendConnection)c!).Close(), connection);

    protected override bool StopWaiting()
    {
        _leaving.Dispose();
        return !context.RequestAborted.IsCancellationRequested;
    }

    // Interim responses, such as 103, are dropped, because Kestrel cannot send them.
    protected override ValueTask RelayInterimAsync() => ValueTask.CompletedTask;

    protected override OwnAnswer Explain() =>
        OwnAnswer.Because(502, "the replica sent no valid response");

    protected override async ValueTask<bool> RelayAsync(BackendConnection connection)
    {
        var isLast = IsLast();
        Status = Answer.Status == 101 ? 200 : Answer.Status;
        ContextAnswer.WriteHead(context.Response, Answer);
        if (Answer.Status == 101)
            return await SwitchAsync(connection);
        var isWhole = await CopyAsync(connection);
        if (!isWhole)
            // Break off the connection, so that the client notices that the response is incomplete.
            context.Abort();
        return isWhole && !isLast && connection.Unread.IsEmpty;
    }

    private async ValueTask<bool> SwitchAsync(BackendConnection connection)
    {
        var stream = await context.Features.Get<IHttpExtendedConnectFeature>()!.AcceptAsync();
        Sent = await Tunnel.RunAsync(stream, connection, default, () => { });
        return false;
    }

    /// <summary>Copies the body of the response to the client.</summary>
    /// <returns>False if the replica broke off its response.</returns>
    private async ValueTask<bool> CopyAsync(BackendConnection connection)
    {
        var reader = new AnswerReader(connection, Framing);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            while (await reader.ReadAsync(buffer) is { Length: > 0 } data)
            {
                Sent += data.Length;
                await context.Response.Body.WriteAsync(data);
            }
            if (reader.TakeTrailers() is { } trailers)
                ContextAnswer.WriteTrailers(context.Response, trailers);
            return reader.IsDone;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
