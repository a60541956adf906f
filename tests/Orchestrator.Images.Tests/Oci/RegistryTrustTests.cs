using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Oci.Registry;
using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class RegistryTrustTests : IDisposable
{
    private readonly X509Certificate2 _authority = Make("CN=authority", null);
    private readonly X509Certificate2 _registry;

    public RegistryTrustTests() => _registry = Make("CN=registry", _authority);

    public void Dispose()
    {
        _authority.Dispose();
        _registry.Dispose();
    }

    [Fact]
    public void A_registry_with_a_root_of_the_caller_is_accepted()
    {
        Assert.True(Accepts(SslPolicyErrors.RemoteCertificateChainErrors, _authority));
        Assert.False(Accepts(SslPolicyErrors.RemoteCertificateChainErrors));
        using var other = Make("CN=authority", null);
        Assert.False(Accepts(SslPolicyErrors.RemoteCertificateChainErrors, other));
    }

    [Fact]
    public void A_certificate_for_another_name_is_refused()
    {
        const SslPolicyErrors both =
            SslPolicyErrors.RemoteCertificateChainErrors | SslPolicyErrors.RemoteCertificateNameMismatch;
        Assert.False(Accepts(both, _authority));
    }

    private bool Accepts(SslPolicyErrors errors, params X509Certificate2[] roots) =>
        new RegistryTrust(new RegistryOptions { TrustedRoots = () => roots }).Accepts(this, _registry, null, errors);

    private static X509Certificate2 Make(string name, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(issuer is null, false, 0, true));
        var (from, until) = (DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return issuer is null ? request.CreateSelfSigned(from, until)
            : request.Create(issuer, issuer.NotBefore, issuer.NotAfter, [1, 2, 3]);
    }
}
