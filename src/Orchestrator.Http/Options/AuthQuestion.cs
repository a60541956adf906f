using System.Text;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Describes a request to the service for <c>forward_auth</c>, with the headers that Traefik sends.</summary>
internal static class AuthQuestion
{
    public static HttpRequestMessage Create(Uri url, HttpBackend? backend, Request request, RouteEdits edits)
    {
        var address = backend is null ? url : new Uri($"{url.Scheme}://{backend.Address}{url.PathAndQuery}");
        var question = new HttpRequestMessage(HttpMethod.Get, address) { Headers = { Host = url.Authority } };
        var (headers, head) = (question.Headers, request.Head);
        foreach (ref readonly var line in head.Lines)
            if (line.Kind is HeaderKind.Other or HeaderKind.Referer or HeaderKind.UserAgent
                && !DescribesRequest(head.Name(line)))
                headers.TryAddWithoutValidation(Text(head.Name(line)), ValueOf(head, line));
        // Even a trusted proxy may pass on a client's forged values, so these are always the node's own.
        headers.TryAddWithoutValidation("X-Forwarded-Method", Text(head.Method));
        headers.TryAddWithoutValidation("X-Forwarded-Proto", edits.IsTls ? "https" : "http");
        headers.TryAddWithoutValidation("X-Forwarded-Host", RoutedHost(request));
        headers.TryAddWithoutValidation("X-Forwarded-Uri", Text([.. request.RawPath, .. request.Query]));
        headers.TryAddWithoutValidation("X-Forwarded-For", edits.Client?.ToString() ?? "unknown");
        return question;
    }

    private static string ValueOf(MessageHead head, in HeaderLine line) =>
        SharedLogins.AreIn(head.Name(line), head.Value(line))
            ? SharedLogins.RemoveFrom(head.Value(line)) : Text(head.Value(line));

    // A service with rules for each host must see the name by which the route was found.
    private static string RoutedHost(Request request)
    {
        var host = request.Host.TrimEnd('.').ToString().ToLowerInvariant();
        return request.Authority[request.Host.Length..] is [(byte)':', .. var rest]
            && ushort.TryParse(rest, out var port) ? $"{host}:{port}" : host;
    }

    // Services that also work behind nginx prefer headers such as X-Original-URL.
    private static bool DescribesRequest(ReadOnlySpan<byte> name) =>
        name.Length > 11 && HeaderKinds.IsLike(name[..11], "x-original-"u8);

    private static string Text(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);
}
