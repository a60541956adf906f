using System.Buffers;
using System.Runtime.CompilerServices;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Http1;

/// <summary>Passes a request of an HTTP/1 client to a replica, and the response to the client.</summary>
internal sealed class Http1Exchange(Client client, Gateway gateway, ForwardingHeaders forwarding)
    : Exchange(gateway, forwarding)
{
    private const int BufferSize = 64 << 10;
    private static readonly TimeSpan s_lingering = TimeSpan.FromSeconds(10);

    private Task? _sending;

    public RequestBody Body { get; } = new(client, gateway.Settings);

    /// <summary>
    /// The bytes that the client sent after its request. If the connection switches to another protocol, they belong to
    /// that protocol.
    /// </summary>
    public ReadOnlyMemory<byte> Early { get; set; }

    protected override bool NeedsHttp2 => false;

    protected override bool HasClientLeft => client.HasLeft;

    private bool IsOld => Request.Head.Minor == 0;

    /// <summary>
    /// Waits until the client has sent the whole body of its request, even if the body is not needed. If the connection
    /// were closed with unread data, the client could lose the response.
    /// </summary>
    public async ValueTask FinishAsync()
    {
        if (_sending is { IsCompleted: false })
        {
            Request.KeepAlive = false;
            client.Expect(s_lingering);
            client.EndWriting();
        }
        if (_sending is not null)
            await _sending;
        _sending = null;
    }

    protected override void BeginBody(BackendConnection connection) =>
        _sending = Body.IsDone ? null : Body.SendAsync(connection);

    protected override bool EndBody()
    {
        if (_sending is { IsCompleted: false })
            Body.Discard();
        return _sending is null or { IsCompleted: true } && !Body.IsCut;
    }

    protected override void WaitFor(BackendConnection connection) => client.WaitFor(connection);

    protected override bool StopWaiting() => client.StopWaiting();

    // Sends an interim response to the client. "100 Continue" is only for clients that wait for it, and HTTP/1.0 has no
    // interim responses.
    protected override async ValueTask RelayInterimAsync()
    {
        if (IsOld || (Answer.Status == 100 && !Request.ExpectsContinue))
            return;
        Writer.Clear();
        ResponseWriter.WriteInterim(Writer, Answer);
        await client.WriteAsync(Writer.Written);
    }

    protected override ValueTask<bool> RelayAsync(BackendConnection connection) =>
        Answer.Status == 101 ? SwitchAsync(connection) : RelayAnswerAsync(connection);

    protected override OwnAnswer Explain()
    {
        return Body.IsBad ? OwnAnswer.Because(400, RequestBody.BadChunks)
            : Body.IsCut && client.IsLate ? OwnAnswer.Because(408, "the body did not arrive in time")
            : OwnAnswer.Because(502, "the replica sent no valid response");
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> RelayAnswerAsync(BackendConnection connection)
    {
        var (isLast, body) = (IsLast(), WriteBeginning(connection));
        // A write that waits would replace the time limit for the rest of the request's body.
        if (_sending is null or { IsCompleted: true })
            client.BatchNextWrite();
        await WriteAsync(Writer.Written);
        var isWhole = body.IsDone || await CopyAsync(connection, body);
        if (!isWhole)
            // Close the connection, so that the client notices that the response is incomplete.
            client.Dispose();
        return isWhole && !isLast && connection.Unread.IsEmpty;
    }

    /// <summary>
    /// Writes the headers and the part of the body that has already arrived, so that both are sent together.
    /// </summary>
    private AnswerBody WriteBeginning(BackendConnection connection)
    {
        var outward = Outward(Framing);
        Request.KeepAlive &= outward.Kind != BodyKind.UntilClose && _sending is null or { IsCompleted: true };
        var body = new AnswerBody(Framing, outward);
        Writer.Clear();
        ResponseWriter.Write(Writer, Answer, outward, Request.KeepAlive, IsOld, client.IsTls
            ? Gateway.Invitation() : []);
        var headLength = Writer.Length;
        connection.Take(body.Write(Writer, connection.Unread.Span));
        (Status, Sent) = (Answer.Status, Writer.Length - headLength);
        return body;
    }

    private Framing Outward(Framing from) =>
        from.Kind == BodyKind.UntilClose && !IsOld ? new Framing(BodyKind.Chunked)
        : from.Kind == BodyKind.Chunked && IsOld ? new Framing(BodyKind.UntilClose) : from;

    /// <summary>Copies the body of the response to the client.</summary>
    /// <returns>False if the replica closed the connection before its response was complete.</returns>
    private async ValueTask<bool> CopyAsync(BackendConnection connection, AnswerBody body)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            while (!body.IsDone)
            {
                var count = await connection.ReadAsync(buffer.AsMemory(0, body.Wanted(buffer.Length)));
                if (count == 0)
                    return await EndAsync(connection, body);
                var data = buffer.AsMemory(0, count);
                var piece = body.IsPlain ? data[..body.Take(data.Span)] : Rewrite(ref body, data.Span);
                if (body.IsBad)
                    return false;
                Sent += piece.Length;
                await WriteAsync(piece);
            }
            return true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private ReadOnlyMemory<byte> Rewrite(ref AnswerBody body, ReadOnlySpan<byte> data)
    {
        Writer.Clear();
        body.Write(Writer, data);
        return Writer.Written;
    }

    private async ValueTask<bool> EndAsync(BackendConnection connection, AnswerBody body)
    {
        Writer.Clear();
        if (connection.IsBroken || !body.TryEnd(Writer))
            return false;
        await WriteAsync(Writer.Written);
        return true;
    }

    // Limits the time for each write, because a client that reads nothing must not occupy a replica's connection
    // forever.
    private ValueTask WriteAsync(ReadOnlyMemory<byte> data)
    {
        var writing = client.WriteAsync(data);
        return writing.IsCompletedSuccessfully ? writing : WaitAsync(writing);
    }

    private async ValueTask WaitAsync(ValueTask writing)
    {
        client.ExpectWriting(Gateway.Settings.StallTimeout);
        await writing;
        client.ExpectNothing();
    }

    private async ValueTask<bool> SwitchAsync(BackendConnection connection)
    {
        Writer.Clear();
        ResponseWriter.WriteInterim(Writer, Answer);
        (Status, Request.KeepAlive) = (101, false);
        await client.WriteAsync(Writer.Written);
        client.ExpectNothing();
        Sent = await Tunnel.RunAsync(client.Stream, connection, Early, client.EndReading);
        return false;
    }
}
