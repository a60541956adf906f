using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Doctor;

public sealed class CertificateExpiryTests
{
    private static readonly DateTimeOffset Now = new DateTimeOffset(2027, 3, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(15, null)]
    [InlineData(3, "the dashboard's certificate expires on 2027-03-04")]
    [InlineData(-1, "the dashboard's certificate has expired on 2027-02-28")]
    public void The_certificate_of_the_dashboard_warns_until_it_is_replaced(int daysLeft, string? problem)
    {
        var secret = new Secret { Name = "web", Version = "v1", Newest = true };
        var state = ClusterState.FromSnapshot(new StateSnapshot
        {
            Cluster = new Cluster { Web = new WebListener { Certificate = "web" } }, Secrets = { secret },
        });

        var found = Expiries.Findings(state, Now.ToUnixTimeMilliseconds(), _ => Encoding.UTF8.GetBytes(Pem(daysLeft)));

        Assert.Equal(problem, found.SingleOrDefault()?.Problem[..problem!.Length]);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(300, 0)]
    public void Of_several_roots_the_last_one_counts(int daysLeft, int findings)
    {
        var acme = new AcmeAuthority { RootPem = $"{Pem(daysLeft)}\n{Pem(1)}" };
        var state = ClusterState.FromSnapshot(new StateSnapshot { Cluster = new Cluster { Acme = acme } });

        Assert.Equal(findings, Expiries.Findings(state, Now.ToUnixTimeMilliseconds()).Count());
    }

    private static string Pem(int daysLeft)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(Now.AddDays(-2), Now.AddDays(daysLeft));
        return certificate.ExportCertificatePem();
    }
}
