using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Orchestrator.Execution;
using Orchestrator.Oci;

namespace Orchestrator.Registry.Serving;

/// <summary>Reads parameters and bodies of requests, and writes JSON.</summary>
internal static class RequestExtensions
{
    private const int BufferBytes = 64 << 10;

    /// <summary>Returns a parameter of the query; null if it is missing.</summary>
    public static string? Parameter(this HttpContext context, string name) =>
        context.Request.Query.TryGetValue(name, out var values) ? values[0] ?? "" : null;

    public static Digest ParseDigest(string text) => Digest.TryParse(text, out var digest) ? digest
        : throw new RefusedRequestException(
            StatusCodes.Status400BadRequest, ErrorCodes.DigestInvalid,
            $"\"{text}\" is not a digest; expected sha256:<64 lower-case hex digits> or sha512:<128>");

    /// <summary>Reads the body of a request in parts.</summary>
    /// <param name="idleTimeout">The longest time without a byte.</param>
    public static async Task ReadBodyAsync(
        this HttpContext context, TimeSpan idleTimeout, Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> use)
    {
        var buffer = new byte[BufferBytes];
        using var idle = new TimeLimit(Timeout.InfiniteTimeSpan, context.RequestAborted);
        while (true)
        {
            idle.Restart(idleTimeout);
            var count = await ReadAsync(context, buffer, idleTimeout, idle.Token);
            if (count == 0)
                return;
            // The timeout is for the client only, so it stops while a slow disk stores the data.
            idle.Restart(Timeout.InfiniteTimeSpan);
            await use(buffer.AsMemory(0, count), context.RequestAborted);
        }
    }

    public static async Task WriteJsonAsync<T>(
        this HttpContext context, T value, JsonTypeInfo<T> type, string contentType)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, type);
        context.Response.ContentType = contentType;
        context.Response.ContentLength = json.Length;
        if (!HttpMethods.IsHead(context.Request.Method))
            await context.Response.Body.WriteAsync(json, context.RequestAborted);
    }

    private static async Task<int> ReadAsync(
        HttpContext context, Memory<byte> buffer, TimeSpan idleTimeout, CancellationToken cancellation)
    {
        try
        {
            return await context.Request.Body.ReadAsync(buffer, cancellation);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            throw new RefusedRequestException(
                StatusCodes.Status408RequestTimeout, ErrorCodes.BlobUploadInvalid,
                $"nothing was received for {idleTimeout.TotalSeconds:0.#} seconds");
        }
    }
}
