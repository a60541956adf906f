using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Agent.Images;

/// <summary>The certificate and key with which this node serves images. They are in memory, and only the serving
/// process can read them. Other nodes know the public key from the leader, so the certificate needs no
/// issuer.</summary>
internal sealed class SharingCredentials(string directory, uint user, TimeProvider time)
{
    private const uint OwnerEnters = 0x1C0;

    private static readonly TimeSpan s_life = TimeSpan.FromDays(3650);

    private readonly Lock _lock = new();

    private (DateTime Written, byte[] Hash) _publicKey;

    public string Directory => directory;

    private string CertificatePath => Path.Combine(directory, "certificate.pem");

    /// <summary>Makes the files unless an earlier agent has made them.</summary>
    public void Ensure()
    {
        lock (_lock)
            Make();
    }

    /// <summary>Returns the SHA-256 of the public key. The file is read again after it has changed.</summary>
    public byte[] HashPublicKey()
    {
        var written = File.GetLastWriteTimeUtc(CertificatePath);
        if (_publicKey.Written == written)
            return _publicKey.Hash;
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(CertificatePath);
        _publicKey = (written, SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo()));
        return _publicKey.Hash;
    }

    private void Make()
    {
        MemoryDirectory.Ensure(directory);
        FileSystem.ChangeMode(directory, OwnerEnters);
        FileSystem.ChangeOwner(directory, user, user);
        if (File.Exists(CertificatePath))
            return;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = time.GetUtcNow();
        using var certificate = new CertificateRequest("CN=orchestrator images", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now + s_life);
        Write("key.pem", key.ExportPkcs8PrivateKeyPem());
        // Write the certificate last. If it exists, the key exists, too, even if the agent was killed in between.
        Write("certificate.pem", certificate.ExportCertificatePem());
    }

    private void Write(string name, string content) => AtomicFile.WriteUnflushed(
        Path.Combine(directory, name), Encoding.UTF8.GetBytes(content), AtomicFile.OwnerReads, user);
}
