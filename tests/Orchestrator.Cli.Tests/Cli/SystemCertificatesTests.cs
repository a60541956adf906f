using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Cli;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class SystemCertificatesTests
{
    private const string Inner = "Orchestrator.Tests.Cli.SystemCertificatesTests.Checks_a_certificate_without_them";

    [Fact]
    public async Task A_command_reads_none_of_the_certificates_that_the_machine_trusts()
    {
        var calls = await SystemCallTrace.AllOfTestAsync(Inner, "openat");
        Assert.Contains(calls, c => c.Text.Contains("libcrypto", StringComparison.Ordinal));
        Assert.DoesNotContain(calls, c => c.Text.Contains("/ssl/certs", StringComparison.Ordinal));
    }

    /// <summary>The test above runs this one in a process of its own, because it changes the whole process.</summary>
    [Fact(Explicit = true)]
    public void Checks_a_certificate_without_them()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var before = Environment.GetEnvironmentVariable("SSL_CERT_DIR");
        SystemCertificates.LeaveOut(certificate);
        using var chain = new X509Chain();
        Assert.False(chain.Build(certificate));
        Assert.Equal(before, Environment.GetEnvironmentVariable("SSL_CERT_DIR"));
    }
}
