using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Control.Trust;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class CertificateLifeTests
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UtcNow;

    [Theory]
    [InlineData(-12)]
    [InlineData(5)]
    [InlineData(24)]
    public void A_cluster_that_began_with_a_wrong_clock_goes_on_when_the_clock_is_right(int hours)
    {
        var wrong = s_now.AddHours(hours);
        var authority = CertificateAuthority.Create("c");
        var (server, admin) = (authority.Issue(Role.Server, "s", wrong), authority.Issue(Role.Admin, "admin", wrong));
        Assert.Equal("s", admin.Verify(server.Certificate)?.Id);
        Assert.Equal("admin", server.Verify(admin.Certificate)?.Id);
        Assert.False(CertificateLife.IsDue(server.Certificate, 0.5, s_now));
    }

    [Fact]
    public void A_cluster_of_an_earlier_version_whose_certificates_begin_later_than_now_is_trusted_and_gets_new_ones()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("O=c, CN=orchestrator CA", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        using var root = request.CreateSelfSigned(s_now.AddHours(4), s_now.AddYears(20));
        var leaf = new CertificateRequest("O=c, OU=server, CN=s", key, HashAlgorithmName.SHA256);
        using var early = leaf.Create(root, s_now.AddHours(4), s_now.AddDays(90), [1]);
        Assert.Equal("s", PeerVerification.Verify(early, new([root]))?.Id);
        Assert.True(CertificateLife.IsDue(early, 0.5, s_now));

        var authority = CertificateAuthority.FromPem("c", root.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
        var renewed = authority.Issue(Role.Server, "s", s_now);
        Assert.Equal("s", renewed.Verify(renewed.Certificate)?.Id);
        Assert.False(CertificateLife.IsDue(renewed.Certificate, 0.5, s_now));
    }

    [Theory]
    [InlineData(90, 0.5, false)]
    [InlineData(46, 0.5, false)]
    [InlineData(44, 0.5, true)]
    [InlineData(-1, 0.8, true)]
    [InlineData(400, 0.8, true)]
    public void A_certificate_is_renewed_in_time_and_when_a_wrong_clock_gave_it_an_odd_life(int daysLeft, double share, bool isDue)
    {
        var credentials = CertificateAuthority.Create("c").Issue(Role.Agent, "a", s_now, TimeSpan.FromDays(daysLeft));
        Assert.Equal(isDue, CertificateLife.IsDue(credentials.Certificate, share, s_now));
    }
}
