using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Xunit;

namespace Orchestrator.Tests.Http;

public sealed class CertificateChainTests
{
    // The issuer has the name of a root that this machine trusts, as the cross-signed root of Let's Encrypt has.
    [Fact]
    public async Task A_chain_goes_on_beyond_a_root_that_the_worker_trusts()
    {
        using var roots = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        var trusted = roots.Certificates.First(c => c.Subject.Contains("ISRG Root X2")).SubjectName;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        X500DistinguishedName[] names = [new("CN=shop.test"), new("CN=issuer"), trusted, new("CN=old root")];
        var chain = names.Zip(names[1..], (name, issuer) => Sign(key, name, issuer));
        var pem = Encoding.UTF8.GetBytes(string.Join('\n', chain.Append(key.ExportPkcs8PrivateKeyPem())));
        await using var node = new TestIngress();
        var service = node.WithTls(node.Service("web", "shop.test"));
        node.Secrets[service.Http[0].CertificateVersion] = pem;
        await node.SetAsync(service);

        var shown = await TestCommands.RunAsync(
            "openssl",
            ["s_client", "-connect", $"127.0.0.1:{node.Ingress.Ports.Tls}", "-servername", "shop.test", "-showcerts"]);

        Assert.Equal(3, shown.Output.AsSpan().Count("BEGIN CERTIFICATE"));
    }

    private static string Sign(ECDsa key, X500DistinguishedName name, X500DistinguishedName issuer)
    {
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA384);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var now = DateTimeOffset.UtcNow;
        using var made = request.Create(
            issuer, X509SignatureGenerator.CreateForECDsa(key), now.AddDays(-1), now.AddDays(1), [1]);
        return made.ExportCertificatePem();
    }
}
