using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Orchestrator.Cli;
using Orchestrator.Cli.Building;
using Xunit;

namespace Orchestrator.Tests.Cli;

[AfterGate]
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

    [Fact]
    public Task A_download_trusts_the_machines_authorities_after_a_call_to_the_cluster() =>
        SystemCallTrace.AllOfTestAsync($"{typeof(SystemCertificatesTests)}.{nameof(Downloads_without_them)}", "none");

    /// <summary>The test above runs this one in a process of its own, because it changes the whole process.</summary>
    [Fact(Explicit = true)]
    public async Task Downloads_without_them()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        SystemCertificates.LeaveOut(() => certificate);
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.ConfigureKestrel(web => web.Listen(IPAddress.Loopback, 0, port => port.UseHttps(certificate)));
        await using var server = builder.Build();
        server.Run(context => context.Response.WriteAsync("context"));
        var stop = TestContext.Current.CancellationToken;
        await server.StartAsync(stop);
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => Download.OpenAsync(server.Urls.First(), stop));
        var list = Path.GetTempFileName();
        await File.WriteAllTextAsync(list, certificate.ExportCertificatePem(), stop);
        Environment.SetEnvironmentVariable("SSL_CERT_FILE", list);

        using var download = new StreamReader(await Download.OpenAsync(server.Urls.First(), stop));

        File.Delete(list);
        Assert.Equal("context", await download.ReadToEndAsync(stop));
        Assert.Contains("UntrustedRoot", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>The first test runs this one in a process of its own, because it changes the whole process.</summary>
    [Fact(Explicit = true)]
    public void Checks_a_certificate_without_them()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var before = Environment.GetEnvironmentVariable("SSL_CERT_DIR");
        SystemCertificates.LeaveOut(() => certificate);
        using var chain = new X509Chain();
        Assert.False(chain.Build(certificate));
        Assert.Equal(before, Environment.GetEnvironmentVariable("SSL_CERT_DIR"));
    }
}
