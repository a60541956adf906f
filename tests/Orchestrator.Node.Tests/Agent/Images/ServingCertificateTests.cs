using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model;
using Orchestrator.Tests.Registry;
using Xunit;

namespace Orchestrator.Tests.Agent.Images;

/// <summary>Gets and renews the certificate with which a node serves images.</summary>
public sealed class ServingCertificateTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_servers_sign_the_certificate_for_a_key_that_stays()
    {
        await using var registry = await ClusterTestRegistry.StartAsync();
        using var authority = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        registry.Servers.Sign = request => Sign(request, authority);
        var directory = registry.Node.PathOf("credentials");
        string? key = null;
        for (var i = 0; i < 2; i++)
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
            var running = registry.Node.Registry.RunAsync(stop.Token);
            await Wait.UntilAsync(() => File.Exists(Path.Combine(directory, "certificate.pem")));
            // This fails if the key does not belong to the certificate.
            using var certificate = X509Certificate2.CreateFromPemFile(
                Path.Combine(directory, "certificate.pem"), Path.Combine(directory, "key.pem"));
            Assert.Equal("CN=node", certificate.Subject);
            var current = await File.ReadAllTextAsync(Path.Combine(directory, "key.pem"), Stop);
            Assert.Equal(key ??= current, current);
            Assert.Equal(UnixFileMode.UserRead, File.GetUnixFileMode(Path.Combine(directory, "key.pem")));
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
            File.Delete(Path.Combine(directory, "certificate.pem"));
        }
    }

    private static SignRegistryCertificateResponse Sign(byte[] request, ECDsa authority)
    {
        var asked = CertificateRequest.LoadSigningRequest(request, HashAlgorithmName.SHA256);
        var issuer = X509SignatureGenerator.CreateForECDsa(authority);
        var now = DateTimeOffset.UtcNow;
        using var certificate = new CertificateRequest(new("CN=node"), asked.PublicKey, HashAlgorithmName.SHA256)
            .Create(new X500DistinguishedName("CN=ca"), issuer, now.AddDays(-1), now.AddDays(60), [1]);
        return new() { Certificate = certificate.ExportCertificatePem() };
    }
}
