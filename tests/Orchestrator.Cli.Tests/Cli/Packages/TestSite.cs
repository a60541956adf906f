using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Cli.Packages;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Tests.Cli.Packages;

/// <summary>A web server on loopback with signed releases, and the directories of an orc that knows it.</summary>
internal sealed class TestSite : IAsyncDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-site-");
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly WebApplication _host;

    private TestSite()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _host = builder.Build();
        _host.Run(AnswerAsync);
        File.WriteAllText(KeyFile, _key.ExportSubjectPublicKeyInfoPem());
    }

    public ConcurrentDictionary<string, byte[]> Files { get; } = [];

    /// <summary>Answers for paths, which replace their files.</summary>
    public ConcurrentDictionary<string, RequestDelegate> Faults { get; } = [];

    public ConcurrentQueue<string> Requests { get; } = [];

    public Dictionary<string, string> Variables { get; } = [];

    public string Address => $"{_host.Urls.Single()}/releases";

    public string KeyFile => PathOf("release.pub");

    public ReleaseSettings Settings =>
        new ReleaseSettings(PathOf("prefix/bin/"), PathOf("cache"), Variables.GetValueOrDefault);

    public static async Task<TestSite> StartAsync()
    {
        var site = new TestSite();
        await site._host.StartAsync();
        site.Variables[ReleaseSettings.AddressVariable] = site.Address;
        site.Variables[ReleaseSettings.KeyVariable] = site.KeyFile;
        return site;
    }

    public static IEnumerable<PackageSet> SetsOf(string version) =>
        from architecture in ProgramArchitecture.All
        from kind in Enum.GetValues<PackageKind>()
        select new PackageSet(kind, architecture, version);

    public string PathOf(string name) => Path.Combine(_directory.FullName, name);

    /// <summary>Publishes the sets as the latest release.</summary>
    public void Publish(IEnumerable<PackageSet> sets)
    {
        var (sums, version) = (new StringBuilder(), sets.First().Version);
        foreach (var set in sets)
            foreach (var name in set.Names)
            {
                var content = Files[$"{version}/{name}"] = TestArchive.Of(set.Architecture, version);
                sums.Append(Convert.ToHexStringLower(SHA256.HashData(content))).Append("  ").AppendLine(name);
            }
        Files[$"{version}/SHA256SUMS.sig"] = Sign(Files[$"{version}/SHA256SUMS"] = Encoding.UTF8.GetBytes($"{sums}"));
        Files["latest"] = Encoding.UTF8.GetBytes($"{version}\n");
    }

    /// <summary>Writes the files of the sets into a directory, and returns its path.</summary>
    public string Write(string directory, IEnumerable<PackageSet> sets)
    {
        var path = Directory.CreateDirectory(PathOf(directory)).FullName;
        foreach (var set in sets)
            foreach (var name in set.Names)
                File.WriteAllBytes(Path.Combine(path, name), TestArchive.Of(set.Architecture, set.Version));
        return path;
    }

    public byte[] Sign(byte[] content) =>
        _key.SignData(content, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence);

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _key.Dispose();
        _directory.Delete(recursive: true);
    }

    private async Task AnswerAsync(HttpContext context)
    {
        var path = context.Request.Path.Value!["/releases/".Length..];
        Requests.Enqueue(path);
        if (Faults.TryGetValue(path, out var fault))
            await fault(context);
        else if (Files.TryGetValue(path, out var content))
            await context.Response.Body.WriteAsync(content);
        else
            context.Response.StatusCode = StatusCodes.Status404NotFound;
    }
}
