using System.Net;
using System.Text;
using Orchestrator.Oci;
using Orchestrator.Registry;
using Xunit;

namespace Orchestrator.Tests.Registry;

/// <summary>Pushes, pulls and deletes manifests and tags.</summary>
public abstract class ManifestTests(bool isCluster)
{
    private static readonly Descriptor s_unknown = new()
    {
        MediaType = "text/plain", Digest = Digest.Of("unknown"u8), Size = 7,
    };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_manifest_is_returned_unchanged_by_tag_and_digest()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var manifest = TestRegistry.Manifest(await registry.PushBlobAsync("a/b", "config"), ""","unknown" :  1 """);
        var digest = await registry.PushManifestAsync("a/b", "v1.0", manifest);
        Assert.Equal(Digest.Of(Encoding.UTF8.GetBytes(manifest)), digest);
        foreach (var reference in new[] { "v1.0", digest.ToString() })
        {
            using var response = await registry.SendAsync(HttpMethod.Get, $"/v2/a/b/manifests/{reference}");
            Assert.Equal(manifest, await response.Content.ReadAsStringAsync(Stop));
            Assert.Equal(MediaTypes.OciManifest, response.Content.Headers.ContentType!.ToString());
            using var head = await registry.SendAsync(HttpMethod.Head, $"/v2/a/b/manifests/{reference}");
            Assert.Equal(HttpStatusCode.OK, head.StatusCode);
            Assert.Equal(manifest.Length, head.Content.Headers.ContentLength);
            Assert.Equal(digest.ToString(), head.Headers.GetValues("Docker-Content-Digest").Single());
        }
    }

    [Fact]
    public async Task A_manifest_whose_blobs_are_missing_is_refused_with_each_of_them()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var config = await registry.PushBlobAsync("other", "config");
        var manifest = $$"""
            {"schemaVersion":2,"config":{{TestRegistry.Json(config)}},"layers":[{{TestRegistry.Json(s_unknown)}}]}
            """;
        using var response = await registry.PutManifestAsync("a", "1", manifest);
        var text = await response.Content.ReadAsStringAsync(Stop);
        await TestRegistry.RefusedAsync("404 MANIFEST_BLOB_UNKNOWN", response);
        Assert.Contains($"{config.Digest}", text, StringComparison.Ordinal);
        Assert.Contains($"{s_unknown.Digest}", text, StringComparison.Ordinal);
        await registry.RefusesAsync("404 MANIFEST_UNKNOWN", HttpMethod.Get, "/v2/a/manifests/1");
    }

    public static TheoryData<string, string?> Invalid { get; } = new()
    {
        { "", null },
        { "null", null },
        { "<html>", null },
        { """{"schemaVersion":1,"config":CONFIG,"layers":[]}""", null },
        { """{"schemaVersion":2,"layers":[]}""", MediaTypes.OciManifest },
        { """{"schemaVersion":2,"config":CONFIG}""", null },
        { """{"schemaVersion":2,"config":CONFIG,"layers":[null]}""", null },
        { """{"schemaVersion":2,"config":CONFIG,"layers":[{"digest":"sha256:../../x","size":1}]}""", null },
        { """{"schemaVersion":2,"config":CONFIG,"layers":[],"manifests":[]}""", MediaTypes.OciManifest },
        { """{"schemaVersion":2,"config":CONFIG,"manifests":[]}""", MediaTypes.OciIndex },
        { """{"schemaVersion":2,"mediaType":"text/html","config":CONFIG,"layers":[]}""", MediaTypes.OciManifest },
        { """{"schemaVersion":2,"config":CONFIG,"layers":[]}""", "text/html" },
        { """{"schemaVersion":2,"config":WRONGSIZE,"layers":[]}""", null },
    };

    [Theory]
    [MemberData(nameof(Invalid))]
    public async Task Invalid_manifests_are_refused(string manifest, string? type)
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var config = await registry.PushBlobAsync("a", "config");
        var text = manifest.Replace("CONFIG", TestRegistry.Json(config), StringComparison.Ordinal)
            .Replace("WRONGSIZE", TestRegistry.Json(config with { Size = 1 }), StringComparison.Ordinal);
        using var response = await registry.PutManifestAsync("a", "1", text, type);
        await TestRegistry.RefusedAsync("400 MANIFEST_INVALID", response);
    }

    [Fact]
    public async Task Wrong_digests_and_tags_are_refused()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var manifest = TestRegistry.Manifest(await registry.PushBlobAsync("a", "config"));
        using var digest = await registry.PutManifestAsync("a", s_unknown.Digest.ToString(), manifest);
        await TestRegistry.RefusedAsync("400 DIGEST_INVALID", digest);
        using var tag = await registry.PutManifestAsync("a", ".hidden", manifest);
        await TestRegistry.RefusedAsync("400 MANIFEST_INVALID", tag);
        using var longTag = await registry.PutManifestAsync("a", new string('t', 129), manifest);
        await TestRegistry.RefusedAsync("400 MANIFEST_INVALID", longTag);
    }

    [Fact]
    public async Task A_manifest_may_have_4_MB()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var config = await registry.PushBlobAsync("a", "config");
        string Sized(int size) =>
            TestRegistry.Manifest(config, $$""","annotations":{"a":"{{new string('x', size)}}"}""");
        await registry.PushManifestAsync("a", "1", Sized(4_000_000));
        using var response = await registry.PutManifestAsync("a", "2", Sized(new RegistryLimits().ManifestBytesMax));
        await TestRegistry.RefusedAsync("413 SIZE_INVALID", response);
    }

    [Fact]
    public async Task Layers_that_clients_do_not_push_may_be_missing()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var config = await registry.PushBlobAsync("a", "config");
        var foreign = s_unknown with { MediaType = "application/vnd.oci.image.layer.nondistributable.v1.tar+gzip" };
        await registry.PushManifestAsync("a", "1", $$"""
            {"schemaVersion":2,"config":{{TestRegistry.Json(config)}},"layers":[{{TestRegistry.Json(foreign)}}]}
            """);
    }

    [Fact]
    public async Task A_manifest_by_digest_may_get_several_tags()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var manifest = TestRegistry.Manifest(await registry.PushBlobAsync("a", "config"));
        var digest = Digest.Of(Encoding.UTF8.GetBytes(manifest));
        using var response = await registry.PutManifestAsync("a", $"{digest}?tag=1&tag=1.2", manifest);
        Assert.Equal(["1", "1.2"], response.Headers.GetValues("OCI-Tag").SelectMany(t => t.Split(", ")));
        using var found = await registry.SendAsync(HttpMethod.Head, "/v2/a/manifests/1.2");
        Assert.Equal(HttpStatusCode.OK, found.StatusCode);
    }

    [Fact]
    public async Task A_deleted_tag_leaves_the_manifest_and_a_deleted_manifest_takes_its_tags_along()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var digest = await registry.PushImageAsync("a", "1", "config");
        await registry.PushImageAsync("a", "2", "config");
        using var tag = await registry.SendAsync(HttpMethod.Delete, "/v2/a/manifests/1");
        Assert.Equal(HttpStatusCode.Accepted, tag.StatusCode);
        await registry.RefusesAsync("404 MANIFEST_UNKNOWN", HttpMethod.Get, "/v2/a/manifests/1");
        Assert.Equal(HttpStatusCode.OK, await registry.StatusAsync(HttpMethod.Get, $"/v2/a/manifests/{digest}"));

        using var manifest = await registry.SendAsync(HttpMethod.Delete, $"/v2/a/manifests/{digest}");
        Assert.Equal(HttpStatusCode.Accepted, manifest.StatusCode);
        await registry.RefusesAsync("404 MANIFEST_UNKNOWN", HttpMethod.Get, "/v2/a/manifests/2");
        await registry.RefusesAsync("404 MANIFEST_UNKNOWN", HttpMethod.Delete, $"/v2/a/manifests/{digest}");
        await registry.RefusesAsync("404 NAME_UNKNOWN", HttpMethod.Delete, "/v2/b/manifests/1");
    }

    [Fact]
    public async Task A_manifest_of_an_index_is_deleted_after_the_index()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var manifest = TestRegistry.Manifest(await registry.PushBlobAsync("a", "config"));
        string Index(Digest digest) => $$"""
            {"schemaVersion":2,"manifests":[{"mediaType":"x","digest":"{{digest}}","size":{{manifest.Length}}}]}
            """;
        using var early = await registry.PutManifestAsync("a", "all", Index(s_unknown.Digest), MediaTypes.OciIndex);
        await TestRegistry.RefusedAsync("404 MANIFEST_BLOB_UNKNOWN", early);

        var child = await registry.PushManifestAsync("a", "amd64", manifest);
        var index = await registry.PushManifestAsync("a", "all", Index(child), MediaTypes.OciIndex);
        await registry.RefusesAsync("405 DENIED", HttpMethod.Delete, $"/v2/a/manifests/{child}");
        foreach (var digest in new[] { index, child })
            Assert.Equal(
                HttpStatusCode.Accepted, await registry.StatusAsync(HttpMethod.Delete, $"/v2/a/manifests/{digest}"));
    }

    public sealed class OfDirectory() : ManifestTests(isCluster: false);

    public sealed class OfCluster() : ManifestTests(isCluster: true);
}
