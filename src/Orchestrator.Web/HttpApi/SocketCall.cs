using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Model;

namespace Orchestrator.Web.HttpApi;

/// <summary>Connects a WebSocket to a method that reads a stream, such as a shell. Each message is one JSON object, and
/// an empty one ends the client's stream.</summary>
internal sealed class SocketCall(
    WebSocket socket, AsyncDuplexStreamingCall<IMessage, IMessage> call, MessageDescriptor requests)
{
    private const string Protocol = "orc.v1", TokenPrefix = "bearer.";
    private static readonly TimeSpan s_closing = TimeSpan.FromSeconds(5);

    private volatile ApiException? _badInput;

    /// <summary>Browsers cannot set headers of a WebSocket, so they offer the token as a subprotocol.</summary>
    public static string? FindAuthorization(HttpContext context) => context.WebSockets.WebSocketRequestedProtocols
        .Where(offered => offered.StartsWith(TokenPrefix, StringComparison.Ordinal))
        .Select(offered => $"Bearer {offered[TokenPrefix.Length..]}").FirstOrDefault();

    public static async Task RunAsync(
        HttpContext context, AsyncDuplexStreamingCall<IMessage, IMessage> call, MessageDescriptor requests)
    {
        var protocol = context.WebSockets.WebSocketRequestedProtocols.Contains(Protocol) ? Protocol : null;
        using var socket = await context.WebSockets.AcceptWebSocketAsync(protocol);
        var both = new SocketCall(socket, call, requests);
        var input = both.PassInputAsync(context.RequestAborted);
        await both.PassOutputAsync(context.RequestAborted);
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, context.RequestAborted);
        await input.WaitAsync(s_closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A call that has ended takes no message, and its answers tell why.</summary>
    public static async Task SendAsync(AsyncDuplexStreamingCall<IMessage, IMessage> call, IMessage request) =>
        await call.RequestStream.WriteAsync(request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task PassInputAsync(CancellationToken cancellation)
    {
        try
        {
            while (await ReceiveAsync(cancellation) is { } json)
                await (json.IsEmpty ? call.RequestStream.CompleteAsync()
                    : SendAsync(call, JsonMessages.Parse(json, requests)));
        }
        catch (ApiException e)
        {
            _badInput = e;
        }
        finally
        {
            call.Dispose();
        }
    }

    private async Task PassOutputAsync(CancellationToken cancellation)
    {
        try
        {
            await foreach (var answer in call.ResponseStream.ReadAllAsync(cancellation))
                await WriteAsync(JsonMessages.Format(answer), cancellation);
        }
        catch (RpcException e)
        {
            var refusal = new JsonObject { ["refusal"] = (_badInput ?? ApiException.From(e)!).ToJson() };
            await WriteAsync(JsonMessages.Format(refusal), cancellation);
        }
    }

    private Task WriteAsync(string json, CancellationToken cancellation) =>
        socket.SendAsync(Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, endOfMessage: true, cancellation);

    private async Task<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken cancellation)
    {
        for (var json = new System.Buffers.ArrayBufferWriter<byte>(); json.WrittenCount <= JsonMessages.BytesMost;)
        {
            var part = await socket.ReceiveAsync(json.GetMemory(), cancellation);
            json.Advance(part.Count);
            if (part.MessageType == WebSocketMessageType.Close)
                return null;
            if (part.EndOfMessage)
                return json.WrittenMemory;
        }
        throw ApiException.Invalid($"a message may have {Amount.Bytes(JsonMessages.BytesMost)}");
    }
}
