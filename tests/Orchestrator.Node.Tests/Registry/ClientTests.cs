using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Tests.Oci;
using Xunit;

namespace Orchestrator.Tests.Registry;

/// <summary>Uses the registry of a cluster with programs that people have.</summary>
[Slow(Part.Peers)]
public sealed class ClientTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-registry-clients-");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Skopeo_and_podman_push_and_pull_over_TLS()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/skopeo") && File.Exists("/usr/bin/podman"), "needs skopeo and podman");
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        using var certificate = MakeCertificate();
        await using var registry = await ClusterTestRegistry.StartAsync(certificate: certificate);
        var at = registry.Address.Authority;
        var image = TestImage.Of(TestImage.Tar(TestImage.FileEntry("file", new string('x', 100_000))));
        await image.WriteArchiveAsync(PathOf("image.tar"));
        const string login = "--creds=ann:secret";
        var trust = PathOf("certs");

        await RunAsync("skopeo", "copy", "--dest-creds=ann:secret", $"--dest-cert-dir={trust}", "--preserve-digests",
            $"oci-archive:{PathOf("image.tar")}", $"docker://{at}/team/skopeo:1");
        Assert.Equal($"{image.Manifest.Digest}", await DigestAsync("team/skopeo:1"));
        await PodmanAsync("pull", login, $"--cert-dir={trust}", $"{at}/team/skopeo:1");
        await PodmanAsync("push", login, $"--cert-dir={trust}", $"{at}/team/skopeo:1", $"{at}/team/podman:1");
        await RunAsync("skopeo", "copy", "--src-creds=bob:b0b", $"--src-cert-dir={trust}",
            $"docker://{at}/team/podman:1", $"dir:{PathOf("copy")}");
        await RunAsync("skopeo", "copy", "--src-creds=ann:secret", $"--src-cert-dir={trust}", "--dest-creds=ann:secret",
            $"--dest-cert-dir={trust}", $"docker://{at}/team/skopeo:1", $"docker://{at}/other:1");
        await RunAsync("skopeo", "delete", login, $"--cert-dir={trust}", $"docker://{at}/team/skopeo:1");
        Assert.Equal(["other", "team/podman"], (await registry.ListAsync("/v2/_catalog", "repositories")).Split(','));

        async Task<string> DigestAsync(string name) => (await RunAsync(
            "skopeo", "inspect", login, $"--cert-dir={trust}", "--format={{.Digest}}", $"docker://{at}/{name}")).Trim();
    }

    private string PathOf(string name) => Path.Combine(_directory.FullName, name);

    private Task<string> PodmanAsync(params string[] arguments)
    {
        string[] places = [$"--root={PathOf("podman")}", $"--runroot={PathOf("run")}", "--storage-driver=vfs"];
        return RunAsync("podman", [.. places, "--log-level=error", .. arguments]);
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true, RedirectStandardError = true,
        };
        // Another test sets this variable for the whole process, and deletes the directory that it names.
        start.Environment.Remove("DOCKER_CONFIG");
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync(Stop);
        var output = await process.StandardOutput.ReadToEndAsync(Stop);
        await process.WaitForExitAsync(Stop);
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {await errors}");
        return output;
    }

    private X509Certificate2 MakeCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=registry", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(System.Net.IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        _directory.CreateSubdirectory("certs");
        File.WriteAllText(PathOf("certs/ca.crt"), certificate.ExportCertificatePem());
        return certificate;
    }
}
