using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Web.HttpApi;

/// <summary>Writes the answers of a gRPC stream as server-sent events. The last one is "end" or "error".</summary>
internal static class EventStream
{
    public static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_firstAnswer = TimeSpan.FromSeconds(1);

    public static async Task WriteAsync(HttpResponse response, AsyncDuplexStreamingCall<IMessage, IMessage> call)
    {
        var next = call.ResponseStream.MoveNext();
        await call.ResponseHeadersAsync;
        // A refusal at the beginning gets its own HTTP status.
        if (await EndsWithinAsync(next, s_firstAnswer))
            await next;
        (response.ContentType, response.Headers["X-Accel-Buffering"]) = ("text/event-stream", "no");
        await response.WriteAsync(":\n\n");
        try
        {
            for (; await AwaitAsync(response, next); next = call.ResponseStream.MoveNext())
                await response.WriteAsync($"data: {JsonMessages.Format(call.ResponseStream.Current)}\n\n");
            await response.WriteAsync("event: end\ndata: {}\n\n");
        }
        catch (RpcException e)
        {
            await response.WriteAsync($"event: error\ndata: {JsonMessages.Format(ApiException.From(e)!.ToJson())}\n\n");
        }
    }

    // Comments keep proxies from closing a quiet stream, and let clients notice a dead one.
    private static async Task<bool> AwaitAsync(HttpResponse response, Task<bool> next)
    {
        while (!await EndsWithinAsync(next, KeepAlive))
            await response.WriteAsync(":\n\n");
        return await next;
    }

    private static async Task<bool> EndsWithinAsync(Task task, TimeSpan limit)
    {
        await task.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }
}
