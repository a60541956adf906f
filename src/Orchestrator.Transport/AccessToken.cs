using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Orchestrator.Transport;

/// <summary>
/// The secret of a session, a program or an invitation: <c>ORC-1-access|invitation-DIGEST-SECRET</c>. As in a join
/// token, the digest lets a client recognize the cluster's CA before it sends the secret.
/// </summary>
public sealed class AccessToken
{
    public const string Access = "access", Invitation = "invitation";
    public const string Variable = "ORC_API_TOKEN", ServersVariable = "ORC_SERVERS";
    private const int SecretBytes = 20, IdBytes = 6;

    private AccessToken(string text) => Text = text;

    public string Text { get; }

    public string Fingerprint => Text.Split('-')[3];

    public byte[] Hash => SHA256.HashData(Encoding.UTF8.GetBytes(Text));

    /// <summary>The public name of the token.</summary>
    public string Id => Convert.ToHexStringLower(Hash.AsSpan(0, IdBytes));

    public static AccessToken Create(string kind, string authorityPem)
    {
        using var authority = X509Certificate2.CreateFromPem(authorityPem);
        var secret = Base32.Encode(RandomNumberGenerator.GetBytes(SecretBytes));
        return new($"ORC-1-{kind}-{FingerprintOf(authority)}-{secret}");
    }

    /// <summary>Returns null if the text is no token of this kind.</summary>
    public static AccessToken? Parse(string kind, string text) =>
        text.Trim().Split('-') is ["ORC", "1", var found, var digest, var secret] && found == kind
        && Base32.IsEncodingOf(digest, SHA256.HashSizeInBytes) && Base32.IsEncodingOf(secret, SecretBytes)
            ? new(text.Trim()) : null;

    public static string FingerprintOf(X509Certificate2 authority) => Base32.Encode(SHA256.HashData(authority.RawData));

    public bool HasHash(ReadOnlySpan<byte> hash) => CryptographicOperations.FixedTimeEquals(Hash, hash);
}
