using System.Security.Cryptography;
using System.Text;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Model.Previews;

namespace Orchestrator.Http.Options;

/// <summary>Proves that a browser has sent the password of a preview, so that the application can use the header
/// Authorization for its own logins.</summary>
/// <param name="users">The secret with the random password. All nodes derive the same cookie from it.</param>
internal sealed class LoginCookie(byte[] users)
{
    private const string HostName = "orc_preview";

    private readonly string _value = Convert.ToHexStringLower(SHA256.HashData(users));

    public bool IsIn(Request request, PreviewSite? preview) =>
        Has(request, HostName) || (preview is not null && Has(request, SharedName(preview)));

    /// <summary>Sets the missing cookies. The host has one of its own, because browsers refuse some domains.</summary>
    public void Give(Request request, RouteEdits edits)
    {
        if (!Has(request, HostName))
            Set(edits, HostName, "");
        if (edits.Destination.Preview is { } preview && !Has(request, SharedName(preview))
            && LoginDomains.Of(edits.Destination.Route.Host, preview.Hosts) is { } domain)
            Set(edits, SharedName(preview), $"; Domain={domain}");
    }

    private static string SharedName(PreviewSite preview) => SharedLogins.Prefix + preview.Stack;

    private bool Has(Request request, string name)
    {
        var expected = Encoding.Latin1.GetBytes($"{name}={_value}");
        return Encoding.Latin1.GetString(request.Head.Value("cookie"u8)).Split(';', StringSplitOptions.TrimEntries)
            .Any(pair => CryptographicOperations.FixedTimeEquals(Encoding.Latin1.GetBytes(pair), expected));
    }

    private void Set(RouteEdits edits, string name, string scope) => edits.ResponseHeaders.Add(HeaderEdit.Append(
        "Set-Cookie", $"{name}={_value}{scope}; Path=/; HttpOnly; SameSite=Lax{(edits.IsTls ? "; Secure" : "")}"));
}
