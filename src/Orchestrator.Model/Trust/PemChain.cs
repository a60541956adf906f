using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Model.Trust;

/// <summary>A certificate with its key and its issuers, read from one PEM text.</summary>
public sealed class PemChain : IDisposable
{
    private const char ByteOrderMark = '\ufeff';

    // Certificates with these algorithms are refused, because neither browsers nor .NET's TLS accept them.
    private static readonly Dictionary<string, string> s_unusable = new()
    {
        ["1.3.101.112"] = "Ed25519",
        ["1.3.101.113"] = "Ed448"
    };

    private PemChain(X509Certificate2 certificate, X509Certificate2Collection issuers) => (Certificate, Issuers) = (certificate, issuers);

    public X509Certificate2 Certificate { get; }

    public X509Certificate2Collection Issuers { get; }

    /// <param name="pem">The certificate, followed by its issuers if there are any. The key may be anywhere, and has no
    /// password.</param>
    /// <exception cref="CryptographicException">The text has no certificate, or lacks the key of its first
    /// certificate.</exception>
    public static PemChain Parse(string pem)
    {
        // Editors on Windows may write a byte order mark at the beginning, which the PEM parser does not accept.
        pem = pem.TrimStart(ByteOrderMark);
        var all = new X509Certificate2Collection();
        all.ImportFromPem(pem);
        if (all.Count == 0)
            throw new CryptographicException("it holds no certificate");
        try
        {
            var certificate = X509Certificate2.CreateFromPem(pem, pem);
            return new PemChain(certificate, [.. all.Skip(1)]);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new CryptographicException(Reason(all[0], pem), e);
        }
        finally
        {
            all[0].Dispose();
        }
    }

    /// <summary>Reads certificates without their keys. The result is empty if one of them is damaged.</summary>
    public static X509Certificate2Collection ParseAll(string pem)
    {
        try
        {
            var all = new X509Certificate2Collection();
            all.ImportFromPem(pem.TrimStart(ByteOrderMark));
            return all;
        }
        catch (CryptographicException)
        {
            return [];
        }
    }

    public void Dispose()
    {
        Certificate.Dispose();
        foreach (var issuer in Issuers)
            issuer.Dispose();
    }

    private static string Reason(X509Certificate2 certificate, string pem) =>
        s_unusable.TryGetValue(certificate.GetKeyAlgorithm(), out var kind)
            ? $"its certificate has a key of the kind {kind}, which browsers do not accept; order one with an ECDSA or RSA key"
            : pem.Contains("-----BEGIN ENCRYPTED PRIVATE KEY-----", StringComparison.Ordinal)
                ? "its key has a password" : "it holds no key for its first certificate";
}
