using System.Security.Cryptography;
using System.Text;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Proves that a browser has sent the password of a preview, so that the application can use the header
/// Authorization for its own logins.</summary>
/// <param name="users">The secret with the random password. All nodes derive the same cookie from it.</param>
internal sealed class LoginCookie(byte[] users)
{
    private readonly string _pair = $"orc_preview={Convert.ToHexStringLower(SHA256.HashData(users))}";

    public bool IsIn(Request request) => Encoding.Latin1.GetString(request.Head.Value("cookie"u8))
        .Split(';', StringSplitOptions.TrimEntries).Any(pair =>
            CryptographicOperations.FixedTimeEquals(Encoding.Latin1.GetBytes(pair), Encoding.Latin1.GetBytes(_pair)));

    public HeaderEdit ToHeader(bool isTls) =>
        HeaderEdit.Append("Set-Cookie", $"{_pair}; Path=/; HttpOnly; SameSite=Lax{(isTls ? "; Secure" : "")}");
}
