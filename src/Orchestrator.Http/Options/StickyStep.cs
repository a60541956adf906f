using System.Security.Cryptography;
using System.Text;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>sticky</c>. The cookie can choose only among the ready replicas of the route.</summary>
internal sealed class StickyStep(StickyCookie cookie, string service) : RouteStep
{
    private readonly string _start = (cookie.Name.Length > 0 ? cookie.Name : NameFor(service)) + "=";

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        var token = Encoding.Latin1.GetString(request.Head.Value("cookie"u8)).Split(';', StringSplitOptions.TrimEntries)
            .FirstOrDefault(pair => pair.StartsWith(_start, StringComparison.Ordinal))?[_start.Length..];
        edits.Preferred = edits.Destination.Backends.FirstOrDefault(backend => backend.Token == token);
        edits.Cookie = CookieFor;
        return default;
    }

    private static string NameFor(string service) =>
        "orc_" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(service)), 0, 4);

    private HeaderEdit CookieFor(HttpBackend backend, bool isTls) => HeaderEdit.Append(
        "Set-Cookie",
        $"{_start}{backend.Token}; Path=/{(cookie.MaxAgeMs > 0 ? $"; Max-Age={cookie.MaxAgeMs / 1000}" : "")}; HttpOnly"
        + (isTls ? "; Secure" : "")
        + (cookie.SameSite is [var first, .. var rest] ? $"; SameSite={char.ToUpperInvariant(first)}{rest}" : ""));
}
