using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Xunit;

namespace Orchestrator.Tests.Control.Routes;

/// <summary>
/// Let's Encrypt's test authority from Debian. It really checks each host. All names lead to this machine, at <see
/// cref="HttpPort"/>.
/// </summary>
internal sealed class Pebble : IAsyncDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-pebble-");
    private readonly List<Process> _programs = [];

    private Pebble(int port, int httpPort) => (Address, HttpPort) = ($"https://127.0.0.1:{port}/dir", httpPort);

    /// <summary>The URL of the ACME directory.</summary>
    public string Address { get; }

    public int HttpPort { get; }

    /// <summary>The CA of the TLS certificate at <see cref="Address"/>.</summary>
    public string RootPem { get; private set; } = "";

    /// <param name="httpPort">The port at which it checks hosts.</param>
    /// <param name="bindingKey">The key of "customer", the only one who may have an account; null if no key is
    /// needed.</param>
    /// <param name="life">The lifetime of certificates.</param>
    public static async Task<Pebble> StartAsync(int httpPort, string? bindingKey = null, TimeSpan? life = null)
    {
        if (!File.Exists("/usr/bin/pebble"))
            Assert.Skip("needs Debian's package pebble: scripts/setup.sh test");
        var (port, management) = (TestPorts.Next(), TestPorts.Next());
        var (dns, dnsManagement) = (TestPorts.Next(), TestPorts.Next());
        var pebble = new Pebble(port, httpPort);
        pebble.WriteCertificate();
        var keys = bindingKey is null ? "{}" : $$"""{"customer": "{{bindingKey}}"}""";
        await File.WriteAllTextAsync(pebble.Path("config.json"), $$$"""
            {"pebble": {"listenAddress": "127.0.0.1:{{{port}}}", "managementListenAddress": "127.0.0.1:{{{management}}}", "httpPort": {{{httpPort}}}, "tlsPort": 1,
             "certificate": "{{{pebble.Path("cert.pem")}}}", "privateKey": "{{{pebble.Path("key.pem")}}}",
             "certificateValidityPeriod": {{{(int)(life ?? TimeSpan.FromDays(90)).TotalSeconds}}},
             "externalAccountBindingRequired": {{{(bindingKey is null ? "false" : "true")}}},
             "externalAccountMACKeys": {{{keys}}}, "ocspResponderURL": ""}}
            """);
        pebble.Run(
            "pebble-challtestsrv", "-defaultIPv6", "", "-dns01", $"127.0.0.1:{dns}", "-http01", "", "-https01", "",
            "-tlsalpn01", "", "-management", $"127.0.0.1:{dnsManagement}");
        pebble.Run("pebble", "-config", pebble.Path("config.json"), "-dnsserver", $"127.0.0.1:{dns}");
        await pebble.ListenedAsync(dns);
        await pebble.ListenedAsync(port);
        return pebble;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            program.Kill();
            await program.WaitForExitAsync();
            program.Dispose();
        }
        _directory.Delete(recursive: true);
    }

    private string Path(string name) => System.IO.Path.Combine(_directory.FullName, name);

    private void WriteCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=pebble", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true));
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(Path("cert.pem"), RootPem = certificate.ExportCertificatePem());
        File.WriteAllText(Path("key.pem"), key.ExportPkcs8PrivateKeyPem());
    }

    private void Run(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        // Pebble waits before each check unless it is told otherwise. It also refuses some valid nonces, as real
        // authorities do.
        (start.Environment["PEBBLE_VA_NOSLEEP"], start.Environment["PEBBLE_WFE_NONCEREJECT"]) = ("1", "20");
        var process = Process.Start(start)!;
        process.OutputDataReceived += (_, _) => { };
        process.ErrorDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _programs.Add(process);
    }

    private Task ListenedAsync(int port) => Wait.UntilAsync(() =>
    {
        Assert.DoesNotContain(_programs, p => p.HasExited);
        return TestPorts.IsListening(port);
    });
}
