using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Model.Forges;

/// <summary>Checks that the sender of a webhook knows the source's secret. The body is never parsed.</summary>
public static class WebhookProof
{
    public const string PathPrefix = "/hooks/git/";
    public const int BodyBytesMost = 8 << 20;

    /// <summary>GitLab signs only with a secret that has this prefix, followed by 32 bytes in Base64.</summary>
    public const string SecretPrefix = "whsec_";

    private const string GitHub = "x-hub-signature-256", Gitea = "x-gitea-signature", Forgejo = "x-forgejo-signature";
    private const string Token = "x-gitlab-token";
    private const string Id = "webhook-id", Timestamp = "webhook-timestamp", Signature = "webhook-signature";

    public static IReadOnlyList<string> Headers { get; } = [GitHub, Gitea, Forgejo, Token, Id, Timestamp, Signature];

    /// <summary>Gitea sends empty signatures if its webhook has no secret.</summary>
    public static bool HasProof(NotifySourceRequest hook) =>
        hook.Headers.Any(header => header is { Key: not (Id or Timestamp), Value: not ("" or "sha256=") });

    /// <summary>A repeated webhook is valid, too. It can only start a poll.</summary>
    public static bool IsValid(NotifySourceRequest hook, string secret) => secret.Length > 0
        && (AreEqual(Header(hook, Token), secret) || HasBodySignature(hook, secret)
            || HasGitLabSignature(hook, secret));

    private static bool HasBodySignature(NotifySourceRequest hook, string secret)
    {
        var digits = Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), hook.Body.Span));
        return AreEqual(Header(hook, GitHub), $"sha256={digits}") || AreEqual(Header(hook, Gitea), digits)
            || AreEqual(Header(hook, Forgejo), digits);
    }

    // The header lists several signatures while the sender changes its key.
    private static bool HasGitLabSignature(NotifySourceRequest hook, string secret)
    {
        var key = new byte[secret.Length];
        if (Header(hook, Signature).Length == 0 || !secret.StartsWith(SecretPrefix, StringComparison.Ordinal)
            || !Convert.TryFromBase64String(secret[SecretPrefix.Length..], key, out var length))
            return false;
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key.AsSpan(0, length));
        hash.AppendData(Encoding.UTF8.GetBytes($"{Header(hook, Id)}.{Header(hook, Timestamp)}."));
        hash.AppendData(hook.Body.Span);
        var expected = $"v1,{Convert.ToBase64String(hash.GetHashAndReset())}";
        return Header(hook, Signature).Split(' ').Any(given => AreEqual(given, expected));
    }

    private static string Header(NotifySourceRequest hook, string name) =>
        hook.Headers.TryGetValue(name, out var value) ? value : "";

    // The hashes have one length, so the time reveals neither the secret nor its length.
    private static bool AreEqual(string given, string expected) => CryptographicOperations.FixedTimeEquals(
        SHA256.HashData(Encoding.UTF8.GetBytes(given)), SHA256.HashData(Encoding.UTF8.GetBytes(expected)));
}
