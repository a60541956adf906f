using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Images;
using Orchestrator.Control.Updates;
using Orchestrator.Model.Updates;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Xunit;

namespace Orchestrator.Tests.Control.Updates;

[AfterGate]
public sealed class ImageLookupTests : IDisposable
{
    private readonly ImageLookups _lookups =
        new ImageLookups(new RegistryOptions(), new FetchedDocuments(), TimeSpan.FromMinutes(1));

    public void Dispose() => _lookups.Dispose();

    [Fact]
    public async Task A_short_rate_limit_is_waited_out_without_a_pull()
    {
        var (methods, digest) = (new ConcurrentQueue<string>(), $"sha256:{new string('a', 64)}");
        await using var registry = await LoopbackServer.StartAsync(http =>
        {
            if (http.Request.Path.Value!.Contains("/manifests/"))
                methods.Enqueue(http.Request.Method);
            http.Response.StatusCode = methods.Count is 1 or 2 ? 429 : 200;
            http.Response.Headers["Docker-Content-Digest"] = digest;
            return Task.CompletedTask;
        });

        var found = await _lookups.FindDigestAsync(ImageOf(registry), TimeSpan.Zero).WaitAsync(ServerGroup.Deadline);

        Assert.Equal(digest, found.Value);
        Assert.Equal(["HEAD", "HEAD", "HEAD"], methods);
    }

    [Fact]
    public async Task Only_versions_count_for_the_limit_of_a_long_list()
    {
        await using var registry = await LoopbackServer.StartAsync(http =>
        {
            var page = int.Parse(http.Request.Query["last"].FirstOrDefault("0")!, CultureInfo.InvariantCulture);
            var tags = Enumerable.Range(0, 10_000).Select(number => $"commit-a{page}x{number}").Append($"v1.{page}.0");
            if (page < 20)
                http.Response.Headers.Link = $"</v2/app/tags/list?last={page + 1}>; rel=\"next\"";
            return http.Response.WriteAsync($"{{\"tags\": [\"{string.Join("\",\"", tags)}\"]}}");
        });

        var found = await _lookups.ListVersionsAsync(ImageOf(registry)).WaitAsync(ServerGroup.Deadline);

        Assert.Equal("", found.Problem);
        Assert.Equal(["v1.20.0"], VersionTag.Parse("v1.0.0")!.FindNewer(found.Value!));
    }

    private static ImageReference ImageOf(LoopbackServer registry) =>
        ImageReference.Parse($"{new Uri(registry.Url).Authority}/app:1");
}
