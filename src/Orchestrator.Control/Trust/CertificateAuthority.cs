using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Trust;

/// <summary>The cluster's own CA. Its key is in the replicated state, so that every server can sign.</summary>
public sealed class CertificateAuthority
{
    public static readonly TimeSpan Life = CertificateLife.Whole;

    private const string Name = "orchestrator CA";

    // The CA does not expire, because only administrators know when all clients can follow a rotation.
    private static readonly DateTimeOffset s_end = new(2200, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly OidCollection s_usages = [new("1.3.6.1.5.5.7.3.1"), new("1.3.6.1.5.5.7.3.2")];

    // The subject of the certificates with which nodes serve the registry. It has no organizational unit, because that
    // would give a role in the cluster.
    private static readonly X500DistinguishedName s_serving = new("CN=orchestrator registry");

    private readonly X509Certificate2 _certificate;
    private readonly string _clusterId;

    private CertificateAuthority(X509Certificate2 certificate, string clusterId, string? trustedPem = null) =>
        (_certificate, _clusterId, TrustedPem) =
            (certificate, clusterId, trustedPem ?? certificate.ExportCertificatePem());

    /// <summary>The CAs that the holder of a new certificate must trust.</summary>
    public string TrustedPem { get; }

    public X509Certificate2 Certificate => _certificate;
    public string CertificatePem => _certificate.ExportCertificatePem();
    public string KeyPem => _certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem();

    /// <summary>Returns the CA that signs the certificates of a role now.</summary>
    public static CertificateAuthority Of(Cluster cluster, Role role)
    {
        var rotation = cluster.Rotation;
        var signer = rotation is { Phase: RotationPhase.RotationPrepared } && role != Role.Server
            ? X509Certificate2.CreateFromPem(rotation.OtherCertificatePem, rotation.OtherKeyPem)
            : X509Certificate2.CreateFromPem(cluster.CaCertificatePem, cluster.CaKeyPem);
        string[] all = rotation is null ? [cluster.CaCertificatePem]
            : [cluster.CaCertificatePem, rotation.OtherCertificatePem];
        return new(signer, cluster.Id, TrustedAuthorities.ToPem(all, cluster.AuthorityStep));
    }

    /// <summary>Creates the next CA of a cluster. Its name is new, because open connections are told apart by the name
    /// of their certificate's issuer.</summary>
    public static CertificateAuthority CreateNext(string clusterId) =>
        Create(clusterId, $"{Name} {RandomNumberGenerator.GetHexString(8, lowercase: true)}");

    public static CertificateAuthority Create(string clusterId, string commonName = Name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var name = new X500DistinguishedNameBuilder();
        name.AddOrganizationName(clusterId);
        name.AddCommonName(commonName);
        var request = new CertificateRequest(name.Build(), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return new CertificateAuthority(request.CreateSelfSigned(CertificateLife.Beginning, s_end), clusterId);
    }

    public static CertificateAuthority FromPem(string clusterId, string certificatePem, string keyPem) =>
        new(X509Certificate2.CreateFromPem(certificatePem, keyPem), clusterId);

    /// <summary>
    /// Signs the key of a PKCS#10 request for the given holder. The subject in the request is ignored. Returns null if
    /// the request is malformed or not signed by its own key.
    /// </summary>
    /// <param name="certificateRequest">The request in DER.</param>
    /// <param name="role">The role of the holder.</param>
    /// <param name="id">The id of the holder.</param>
    /// <param name="now">The present time.</param>
    /// <param name="mark">The number with which a new lineage begins, so that an earlier revocation does not apply.
    /// See <see cref="AccessRecords.MarkOf"/>.</param>
    /// <param name="life">The time for which the certificate is valid, or null for the usual one.</param>
    /// <param name="renewed">The serial number of the certificate that the new one renews, if there is one.</param>
    public string? Sign(
        byte[] certificateRequest, Role role, string id, DateTimeOffset now, ulong mark = 0, TimeSpan? life = null,
        string renewed = "")
    {
        try
        {
            var asked = CertificateRequest.LoadSigningRequest(certificateRequest, HashAlgorithmName.SHA256);
            return Sign(asked.PublicKey, role, id, now + (life ?? Life), NewSerial(mark, renewed))
                .ExportCertificatePem();
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <summary>
    /// Signs the key of a PKCS#10 request for a node that serves the registry by HTTPS. The certificate has the names
    /// and addresses in <paramref name="hosts"/>, and gives no role in the cluster. Returns null if the request is
    /// malformed or not signed by its own key.
    /// </summary>
    public string? SignServing(byte[] certificateRequest, IEnumerable<string> hosts, DateTimeOffset now)
    {
        try
        {
            var asked = CertificateRequest.LoadSigningRequest(certificateRequest, HashAlgorithmName.SHA256);
            var request = new CertificateRequest(s_serving, asked.PublicKey, HashAlgorithmName.SHA256);
            var names = new SubjectAlternativeNameBuilder();
            foreach (var host in hosts)
                if (IPAddress.TryParse(host, out var address))
                    names.AddIpAddress(address);
                else
                    names.AddDnsName(host);
            request.CertificateExtensions.Add(names.Build());
            return Sign(request, [s_usages[0]], now + Life, NewLineage(mark: 0)).ExportCertificatePem();
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <summary>
    /// Creates a new key and signs a certificate for it. Only the first server and the administrator get their
    /// certificates in this way. Other machines create their own keys.
    /// </summary>
    public Credentials Issue(
        Role role, string id, DateTimeOffset now, TimeSpan? life = null, ulong mark = 0, string renewed = "")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var certificate = Sign(new PublicKey(key), role, id, now + (life ?? Life), NewSerial(mark, renewed));
        return Credentials.FromPem(TrustedPem, certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    private static byte[] NewSerial(ulong mark, string renewed)
    {
        var shared = renewed.Length > 0 ? SerialNumbers.Continue(renewed)
            : SerialNumbers.Begin(Convert.ToHexString(NewLineage(mark)));
        return Convert.FromHexString(shared + RandomNumberGenerator.GetHexString(SerialNumbers.OwnDigits));
    }

    private static byte[] NewLineage(ulong mark)
    {
        var lineage = RandomNumberGenerator.GetBytes(SerialNumbers.LineageDigits / 2);
        if (mark != 0)
            BinaryPrimitives.WriteUInt64BigEndian(lineage, mark);
        return lineage;
    }

    internal X509Certificate2 Sign(PublicKey key, Role role, string id, DateTimeOffset end, byte[] serial)
    {
        var request = new CertificateRequest(new CertificateSubject(role, id, _clusterId).ToName(), key, HashAlgorithmName.SHA256);
        return Sign(request, s_usages, end, serial);
    }

    private X509Certificate2 Sign(CertificateRequest request, OidCollection usages, DateTimeOffset end, byte[] serial)
    {
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(_certificate, true, false));
        // CAs of an earlier version may expire before the certificates that they sign. .NET refuses to sign such a
        // certificate if it gets the CA's certificate, so it gets only the key.
        using var signer = _certificate.GetECDsaPrivateKey()!;
        return request.Create(
            _certificate.SubjectName, X509SignatureGenerator.CreateForECDsa(signer), CertificateLife.Beginning, end,
            serial);
    }
}
