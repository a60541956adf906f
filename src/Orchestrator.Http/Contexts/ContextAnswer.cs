using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Contexts;

/// <summary>Sends responses to clients that use HTTP/3.</summary>
internal static class ContextAnswer
{
    public static void WriteHead(HttpResponse response, MessageHead answer)
    {
        response.StatusCode = answer.Status == 101 ? 200 : answer.Status;
        var hasNames = Tokens.ReadConnection(answer).HasFlag(ConnectionTokens.Names);
        foreach (ref readonly var line in answer.Lines)
            if (Passes(answer, line, hasNames))
                Append(response.Headers, answer, line);
    }

    public static void WriteTrailers(HttpResponse response, MessageHead trailers)
    {
        foreach (ref readonly var line in trailers.Lines)
            if (line.Kind is HeaderKind.Other && response.SupportsTrailers())
                response.AppendTrailer(Encoding.Latin1.GetString(trailers.Name(line)),
                    Encoding.Latin1.GetString(trailers.Value(line)));
    }

    public static async Task WriteAsync(HttpResponse response, OwnAnswer answer, Request request)
    {
        WriteHead(response, answer.HeadFor(request));
        await response.Body.WriteAsync(answer.BodyFor(request));
    }

    private static void Append(IHeaderDictionary headers, MessageHead answer, in HeaderLine line)
    {
        var (name, value) = (Encoding.Latin1.GetString(answer.Name(line)),
            Encoding.Latin1.GetString(answer.Value(line)));
        headers[name] = headers.TryGetValue(name, out var before) ? StringValues.Concat(before, value) : value;
    }

    private static bool Passes(MessageHead answer, in HeaderLine line, bool hasNames) => line.Kind switch
    {
        HeaderKind.Connection or HeaderKind.HopByHop or HeaderKind.TransferEncoding or HeaderKind.Upgrade => false,
        HeaderKind.Other when answer.Status == 101 && answer.Name(line).Length == 20 =>
            !Ascii.EqualsIgnoreCase(answer.Name(line), "sec-websocket-accept"u8),
        HeaderKind.Other => !hasNames || !Tokens.IsNamed(answer, answer.Name(line)),
        _ => true,
    };
}
