using System.Net;
using System.Text;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Registry;

/// <summary>Pulls blobs, whole and in parts, and deletes them.</summary>
public abstract class BlobTests(bool isCluster)
{
    private const string Unknown = "sha256:0000000000000000000000000000000000000000000000000000000000000000";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_version_of_the_API_is_answered()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        using var response = await registry.SendAsync(HttpMethod.Get, "/v2/");
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal("registry/2.0", response.Headers.GetValues("Docker-Distribution-API-Version").Single());
    }

    [Fact]
    public async Task A_blob_is_returned_with_its_digest_and_length()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var blob = await registry.PushBlobAsync("a/b", "0123456789");
        foreach (var method in new[] { HttpMethod.Get, HttpMethod.Head })
        {
            using var response = await registry.SendAsync(method, $"/v2/a/b/blobs/{blob.Digest}");
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            Assert.Equal(blob.Digest.ToString(), response.Headers.GetValues("Docker-Content-Digest").Single());
            Assert.Equal(10, response.Content.Headers.ContentLength);
            var expected = method == HttpMethod.Get ? "0123456789" : "";
            Assert.Equal(expected, await response.Content.ReadAsStringAsync(Stop));
        }
    }

    [Theory]
    [InlineData("bytes=2-4", "234", "bytes 2-4/10")]
    [InlineData("bytes=7-", "789", "bytes 7-9/10")]
    [InlineData("bytes=-3", "789", "bytes 7-9/10")]
    [InlineData("bytes=8-100", "89", "bytes 8-9/10")]
    [InlineData("bytes=-100", "0123456789", "bytes 0-9/10")]
    public async Task A_range_of_a_blob_is_returned(string range, string expected, string contentRange)
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var blob = await registry.PushBlobAsync("a", "0123456789");
        var address = $"/v2/a/blobs/{blob.Digest}";
        using var response = await registry.SendAsync(HttpMethod.Get, address, null, ("Range", range));
        Assert.Equal(HttpStatusCode.PartialContent, response.StatusCode);
        Assert.Equal(expected, await response.Content.ReadAsStringAsync(Stop));
        Assert.Equal(contentRange, response.Content.Headers.ContentRange!.ToString());
    }

    [Theory]
    [InlineData("bytes=10-11")]
    [InlineData("bytes=5-4")]
    [InlineData("bytes=-0")]
    [InlineData("bytes=x")]
    public async Task A_range_outside_of_the_blob_is_refused(string range)
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var blob = await registry.PushBlobAsync("a", "0123456789");
        var address = $"/v2/a/blobs/{blob.Digest}";
        await registry.RefusesAsync("416 SIZE_INVALID", HttpMethod.Get, address, null, ("Range", range));
    }

    [Fact]
    public async Task Several_ranges_are_answered_with_the_whole_blob()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var blob = await registry.PushBlobAsync("a", "0123456789");
        using var response = await registry.SendAsync(
            HttpMethod.Get, $"/v2/a/blobs/{blob.Digest}", null, ("Range", "bytes=0-1,3-4"));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal("0123456789", await response.Content.ReadAsStringAsync(Stop));
    }

    [Fact]
    public async Task Unknown_blobs_and_malformed_digests_are_refused()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var blob = await registry.PushBlobAsync("a", "x");
        await registry.RefusesAsync("404 BLOB_UNKNOWN", HttpMethod.Get, $"/v2/a/blobs/{Unknown}");
        await registry.RefusesAsync("404 BLOB_UNKNOWN", HttpMethod.Get, $"/v2/other/blobs/{blob.Digest}");
        await registry.RefusesAsync("400 DIGEST_INVALID", HttpMethod.Get, "/v2/a/blobs/sha256:..%2f..%2fx");
        await registry.RefusesAsync("404 BLOB_UNKNOWN", HttpMethod.Delete, $"/v2/a/blobs/{Unknown}");
        await registry.RefusesAsync("404 NAME_UNKNOWN", HttpMethod.Delete, $"/v2/other/blobs/{Unknown}");
    }

    [Fact]
    public async Task A_blob_is_deleted_only_from_its_repository_and_only_if_no_manifest_needs_it()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var blob = await registry.PushBlobAsync("a", "shared");
        await registry.PushBlobAsync("b", "shared");
        var manifest = await registry.PushManifestAsync("b", "1", TestRegistry.Manifest(blob));

        using var deleted = await registry.SendAsync(HttpMethod.Delete, $"/v2/a/blobs/{blob.Digest}");
        Assert.Equal(HttpStatusCode.Accepted, deleted.StatusCode);
        await registry.RefusesAsync("404 BLOB_UNKNOWN", HttpMethod.Get, $"/v2/a/blobs/{blob.Digest}");
        await registry.RefusesAsync("405 DENIED", HttpMethod.Delete, $"/v2/b/blobs/{blob.Digest}");
        registry.Clean();
        Assert.Equal("shared", await registry.GetTextAsync($"/v2/b/blobs/{blob.Digest}"));

        using var gone = await registry.SendAsync(HttpMethod.Delete, $"/v2/b/manifests/{manifest}");
        using var last = await registry.SendAsync(HttpMethod.Delete, $"/v2/b/blobs/{blob.Digest}");
        Assert.Equal(HttpStatusCode.Accepted, last.StatusCode);
    }

    [Theory]
    [InlineData("/v2/UPPER/blobs/uploads/")]
    [InlineData("/v2/a//b/blobs/uploads/")]
    [InlineData("/v2/-a/blobs/uploads/")]
    [InlineData("/v2/a%2f..%2fb/blobs/uploads/")]
    [InlineData("/v2/blobs/uploads/")]
    public async Task Malformed_names_are_refused(string address)
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        await registry.RefusesAsync("400 NAME_INVALID", HttpMethod.Post, address);
    }

    [Fact]
    public async Task Names_have_a_limit_of_255_characters()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        await registry.PushBlobAsync(new string('a', 255), "x");
        var address = $"/v2/{new string('a', 256)}/blobs/uploads/";
        await registry.RefusesAsync("400 NAME_INVALID", HttpMethod.Post, address);
    }

    [Fact]
    public async Task Unsupported_methods_and_addresses_are_refused()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        await registry.RefusesAsync("405 UNSUPPORTED", HttpMethod.Patch, "/v2/a/manifests/1");
        await registry.RefusesAsync("404 UNSUPPORTED", HttpMethod.Get, "/v1/search");
    }

    [Fact]
    public async Task Headers_have_a_limit()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var large = new string('x', 40_000);
        using var response = await registry.SendAsync(HttpMethod.Get, "/v2/", null, ("X-Large", large));
        Assert.Equal(HttpStatusCode.RequestHeaderFieldsTooLarge, response.StatusCode);
    }

    public sealed class OfDirectory() : BlobTests(isCluster: false);

    public sealed class OfCluster() : BlobTests(isCluster: true);
}
