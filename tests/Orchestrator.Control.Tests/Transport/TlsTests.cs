using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class TlsTests
{
    [Fact]
    public async Task Neither_side_calls_the_address_that_a_certificate_names_for_its_issuer()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var issuer = new TcpListener(IPAddress.Loopback, 0);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        issuer.Start();
        listener.Start();
        var stranger = CertificateWithIssuerAt($"http://{issuer.LocalEndpoint}/ca");
        var options = Tls.ClientOptions(null, _ => true);
        options.ClientCertificateContext = stranger;

        var connecting = Tls.ConnectAsync($"{listener.LocalEndpoint}", options, TimeSpan.FromMinutes(1), cancellation);
        using var accepted = await listener.AcceptTcpClientAsync(cancellation);
        await using var server = new SslStream(accepted.GetStream());
        await server.AuthenticateAsServerAsync(Tls.ServerOptions(stranger, peer => peer is not null), cancellation);
        await using var client = await connecting;

        Assert.False(issuer.Pending());
    }

    private static SslStreamCertificateContext CertificateWithIssuerAt(string address)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=stranger", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(null, [address]));
        using var certificate = request.Create(
            new X500DistinguishedName("CN=unknown"), X509SignatureGenerator.CreateForECDsa(key),
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1), [1]);
        return SslStreamCertificateContext.Create(certificate.CopyWithPrivateKey(key), null, offline: true);
    }
}
