using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Transport;

/// <summary>
/// Verifies the certificates of other machines: the CA that signed them, the role in the subject, and the expiry date.
/// Host names are not compared, because a server may have any address.
/// </summary>
public static class PeerVerification
{
    // Each call on a connection brings the same object, and a rotation makes a new object of the CAs.
    private static readonly ConditionalWeakTable<X509Certificate2, Verdict> s_verdicts = [];

    /// <summary>Returns the holder of a certificate, or null if it has expired or this CA did not sign it.</summary>
    public static CertificateSubject? Verify(X509Certificate2? peer, TrustedAuthorities authority) =>
        peer is not null && !HasRunOut(peer, DateTime.UtcNow) && IsSignedBy(authority, peer) ? CertificateSubject.Of(peer) : null;

    /// <summary>
    /// Returns the holder of an expired certificate that this CA signed, or null for any other certificate.
    /// </summary>
    public static CertificateSubject? Former(X509Certificate2? peer, TrustedAuthorities authority) =>
        peer is not null && HasRunOut(peer, DateTime.UtcNow) && IsSignedBy(authority, peer)
            ? CertificateSubject.Of(peer)
            : null;

    /// <summary>
    /// Returns the reason to refuse a peer, as a part of a sentence for people, or null if the peer is accepted.
    /// </summary>
    /// <param name="peer">The certificate that the peer shows.</param>
    /// <param name="authority">The CAs of this cluster.</param>
    /// <param name="needed">The required role, or null if every role is accepted.</param>
    public static string? Refusal(X509Certificate2? peer, TrustedAuthorities authority, Role? needed = null)
    {
        if (peer is null)
            return "no certificate";
        if (Verify(peer, authority) is { } subject)
            return needed is null || subject.Role == needed ? null : $"a certificate of {subject}";
        var now = DateTime.UtcNow;
        return !IsSignedBy(authority, peer) ? Foreign(peer, authority)
            : HasRunOut(peer, now)
                ? $"a certificate that expired on {peer.NotAfter.ToUniversalTime():u} (this machine's clock says "
                    + $"{now:u})"
            : "a certificate without a role";
    }

    private static string Foreign(X509Certificate2 peer, TrustedAuthorities authority) =>
        CertificateSubject.Of(peer) is { ClusterId: { Length: > 0 } cluster } && !authority.HasIssuerOf(peer)
        && authority.All[0].Subject.Split(", ").Contains($"O={cluster}")
            ? "a certificate of another CA of this cluster, so one side has missed a rotation of the CA (see "
                + "docs/operating/access.md)"
            : "a certificate of another cluster";

    private static bool HasRunOut(X509Certificate2 certificate, DateTime now) => certificate.NotAfter.ToUniversalTime() < now;

    // Checks only the signature, and ignores all dates. Callers check the expiry date. The start date may be wrong if
    // the signing server's clock was ahead. Only servers have the CA's key, so the signature is proof enough.
    private static bool IsSignedBy(TrustedAuthorities authority, X509Certificate2 peer)
    {
        if (s_verdicts.TryGetValue(peer, out var known) && known.Authority == authority)
            return known.IsSigned;
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(authority.All.ToArray());
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        var verdict = new Verdict(authority, chain.Build(peer));
        s_verdicts.AddOrUpdate(peer, verdict);
        return verdict.IsSigned;
    }

    private sealed record Verdict(TrustedAuthorities Authority, bool IsSigned);
}
