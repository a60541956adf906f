using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Transport;

/// <summary>A certificate with its key, its subject, and the CAs that its holder trusts.</summary>
public sealed class Credentials
{
    private const string AuthorityFile = "ca.pem", IdentityFile = "identity.pem";

    private Credentials(TrustedAuthorities trusted, X509Certificate2 certificate)
    {
        (Trusted, Certificate, Subject) = (trusted, certificate, CertificateSubject.Of(certificate)
            ?? throw new InvalidDataException(
                $"this is not a certificate of a cluster: its subject '{certificate.Subject}' has no role (OU) and id "
                + "(CN)"));
    }

    public TrustedAuthorities Trusted { get; }
    public X509Certificate2 Certificate { get; }

    /// <summary>The certificate for TLS. Windows and macOS need an imported key, not one in memory.</summary>
    public X509Certificate2 ClientCertificate => ImportedKeys.OfProcess.ForTls(Certificate);

    public CertificateSubject Subject { get; }
    public Role Role => Subject.Role;
    public string Id => Subject.Id;

    /// <exception cref="CryptographicException">The text is not PEM, or the key does not belong to the
    /// certificate.</exception>
    public static Credentials FromPem(string authorityPem, string certificatePem, string keyPem) =>
        new(TrustedAuthorities.Parse(authorityPem), X509Certificate2.CreateFromPem(certificatePem, keyPem));

    public static Credentials FromKey(string authorityPem, string certificatePem, ECDsa key) =>
        new(TrustedAuthorities.Parse(authorityPem),
            X509Certificate2.CreateFromPem(certificatePem).CopyWithPrivateKey(key));

    public static bool Exist(string directory) => File.Exists(Path.Combine(directory, IdentityFile));

    /// <exception cref="InvalidDataException">A file is damaged or cannot be read. The message names it.</exception>
    public static Credentials Load(string directory)
    {
        var trusted = Read(Path.Combine(directory, AuthorityFile), TrustedAuthorities.Parse);
        return Read(
            Path.Combine(directory, IdentityFile),
            pem => new Credentials(trusted, X509Certificate2.CreateFromPem(pem, pem)));
    }

    private static T Read<T>(string path, Func<string, T> parse)
    {
        try
        {
            return parse(File.ReadAllText(path));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or InvalidDataException
            or IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException($"{path} is damaged ({e.Message.TrimEnd('.')})", e);
        }
    }

    /// <summary>
    /// Writes PEM files that only root can read. Certificate and key are in one file, so that a renewal replaces both
    /// atomically.
    /// </summary>
    public void Save(string directory)
    {
        if (OperatingSystem.IsLinux())
            DurableFile.MakeDirectory(directory);
        (string Name, string Text)[] files =
            [(AuthorityFile, AuthorityPem), (IdentityFile, $"{CertificatePem}\n{KeyPem}")];
        // The file that marks the end is written last, so that a crash leads to another attempt. A machine has joined
        // when it has an identity, and it has followed a rotation when it has the new list of CAs.
        if (Exist(directory))
            Array.Reverse(files);
        foreach (var (name, text) in files)
            AtomicFile.Write(Path.Combine(directory, name), Encoding.UTF8.GetBytes(text + "\n"));
    }

    public string AuthorityPem => Trusted.ToPem();
    public string CertificatePem => Certificate.ExportCertificatePem();
    public string KeyPem => Certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem();

    /// <summary>
    /// Returns the subject of a peer's certificate, or null if the certificate has expired or this cluster's CA did not
    /// sign it.
    /// </summary>
    public CertificateSubject? Verify(X509Certificate2? peer) => PeerVerification.Verify(peer, Trusted);
}
