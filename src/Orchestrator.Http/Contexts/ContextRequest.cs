using System.Buffers;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Contexts;

/// <summary>
/// Converts an HTTP/3 request to the form of HTTP/1.1, so that the same parser and rules apply to all requests.
/// </summary>
internal static class ContextRequest
{
    // These characters could begin a new line in HTTP/1.1, and so add a header.
    private static readonly SearchValues<char> s_notInValues = SearchValues.Create("\r\n\0");

    /// <summary>Writes the first line and the headers of the request.</summary>
    /// <returns>False if a header contains forbidden characters.</returns>
    public static bool TryWrite(ByteWriter writer, HttpContext context)
    {
        var request = context.Request;
        var isWebSocket = context.Features.Get<IHttpExtendedConnectFeature>() is
        {
            IsExtendedConnect: true,
            Protocol: "websocket"
        };
        var target = context.Features.Get<IHttpRequestFeature>()!.RawTarget;
        writer.WriteLatin1($"{(isWebSocket ? "GET" : request.Method)} {target} HTTP/1.1\r\n");
        var isSound = !target.AsSpan().ContainsAny(s_notInValues);
        foreach (var (name, values) in request.Headers)
            isSound &= TryWrite(writer, name, values);
        if (request.Headers.Host.Count == 0)
            writer.Write("Host: \r\n"u8);
        if (isWebSocket)
            WriteUpgrade(writer);
        else if (request.ContentLength is null)
            WriteBody(writer, context);
        writer.Write("\r\n"u8);
        return isSound;
    }

    private static bool TryWrite(ByteWriter writer, string name, StringValues values)
    {
        // Leave out "Expect", because Kestrel has already answered it.
        if (name[0] == ':' || name.Equals("Expect", StringComparison.OrdinalIgnoreCase))
            return true;
        // Join the cookies into one header for HTTP/1.1, because browsers send each cookie in its own header.
        var isCookie = name.Equals("Cookie", StringComparison.OrdinalIgnoreCase);
        foreach (var value in isCookie ? new StringValues(string.Join("; ", (IEnumerable<string?>)values)) : values)
        {
            if (value.AsSpan().ContainsAny(s_notInValues))
                return false;
            writer.WriteLatin1(name);
            writer.Write(": "u8);
            writer.WriteLatin1(value);
            writer.Write("\r\n"u8);
        }
        return true;
    }

    private static void WriteBody(ByteWriter writer, HttpContext context)
    {
        var method = context.Request.Method;
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true })
            writer.Write("Transfer-Encoding: chunked\r\n"u8);
        else if (!HttpMethods.IsGet(method) && !HttpMethods.IsHead(method) && !HttpMethods.IsOptions(method))
            writer.Write("Content-Length: 0\r\n"u8);
    }

    // Writes the headers of an HTTP/1.1 upgrade, because replicas expect WebSocket connections in this form.
    private static void WriteUpgrade(ByteWriter writer)
    {
        writer.Write("Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: "u8);
        writer.WriteLatin1(Convert.ToBase64String(RandomNumberGenerator.GetBytes(16)));
        writer.Write("\r\n"u8);
    }
}
