using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Orchestrator.Transport;

/// <summary>
/// A token with which a machine joins a cluster: <c>ORC-1-server|agent-DIGEST-SECRET</c>. The digest is the SHA-256 of
/// the cluster's CA certificate. With it, the machine checks that it talks to the right cluster before it sends the
/// secret.
/// </summary>
public sealed record JoinToken
{
    private const int SecretBytes = 16;

    private JoinToken(Role role, string authorityDigest, string secret) => (Role, AuthorityDigest, Secret) = (role, authorityDigest, secret);

    public Role Role { get; }
    public string AuthorityDigest { get; }
    public string Secret { get; }

    public static JoinToken Create(Role role, X509Certificate2 authority) =>
        new(role, DigestOf(authority), Base32.Encode(RandomNumberGenerator.GetBytes(SecretBytes)));

    public static bool TryParse(string text, [NotNullWhen(true)] out JoinToken? token, [NotNullWhen(false)] out string? error)
    {
        var parts = text.Trim().Split('-');
        // `docker swarm join-token` prints the token with Swarm's prefix, because scripts search for that.
        token = parts is ["ORC" or "SWMTKN", "1", "server" or "agent", var digest, var secret]
            && Base32.IsEncodingOf(digest, SHA256.HashSizeInBytes) && Base32.IsEncodingOf(secret, SecretBytes)
            ? new JoinToken(RoleNames.Parse(parts[2])!.Value, digest, secret)
            : null;
        error = token is null ? "the join token is malformed: expected ORC-1-server-... or ORC-1-agent-... as printed by 'orc cluster info --tokens'" : null;
        return token is not null;
    }

    /// <summary>True if the token belongs to the cluster with this CA.</summary>
    public bool Pins(X509Certificate2 authority) => AuthorityDigest == DigestOf(authority);

    /// <summary>
    /// The SHA-256 of the token. Servers compare these hashes and not the tokens, so that the time of a comparison
    /// tells nothing about the right token.
    /// </summary>
    public byte[] Hash() => SHA256.HashData(Encoding.UTF8.GetBytes(ToString()));

    public override string ToString() => $"ORC-1-{Role.Name()}-{AuthorityDigest}-{Secret}";

    private static string DigestOf(X509Certificate2 authority) => AccessToken.FingerprintOf(authority);
}
