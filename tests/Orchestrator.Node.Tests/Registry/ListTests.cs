using System.Net;
using Orchestrator.Oci;
using Orchestrator.Registry;
using Xunit;

namespace Orchestrator.Tests.Registry;

/// <summary>Lists tags, repositories and referrers.</summary>
public abstract class ListTests(bool isCluster)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("", "A,a,b,c", null)]
    [InlineData("?n=2", "A,a", "</v2/x/tags/list?n=2&last=a>; rel=\"next\"")]
    [InlineData("?n=2&last=a", "b,c", null)]
    [InlineData("?last=aa", "b,c", null)]
    [InlineData("?n=0", "", null)]
    [InlineData("?n=9", "A,a,b,c", null)]
    public async Task Tags_are_listed_in_order_and_in_pages(string query, string expected, string? link)
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        foreach (var tag in new[] { "c", "a", "A", "b" })
            await registry.PushImageAsync("x", tag, "config");
        using var response = await registry.SendAsync(HttpMethod.Get, $"/v2/x/tags/list{query}");
        var list = (await registry.GetJsonAsync($"/v2/x/tags/list{query}"))!;
        Assert.Equal(("x", expected), ((string?)list["name"], string.Join(',', list["tags"]!.AsArray())));
        Assert.Equal(link, response.Headers.TryGetValues("Link", out var links) ? links.Single() : null);
    }

    [Fact]
    public async Task Unknown_repositories_and_malformed_numbers_are_refused()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        await registry.PushImageAsync("x", "1", "config");
        await registry.RefusesAsync("404 NAME_UNKNOWN", HttpMethod.Get, "/v2/y/tags/list");
        await registry.RefusesAsync("400 UNSUPPORTED", HttpMethod.Get, "/v2/x/tags/list?n=-1");
    }

    [Fact]
    public async Task The_catalog_has_the_repositories_with_images()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        foreach (var name in new[] { "b", "a/tags", "a/tags/list" })
            await registry.PushImageAsync(name, "1", "config");
        await registry.PushBlobAsync("only/a/blob", "x");
        Assert.Equal("a/tags,a/tags/list,b", await registry.ListAsync("/v2/_catalog", "repositories"));
        Assert.Equal("a/tags/list", await registry.ListAsync("/v2/_catalog?n=1&last=a/tags", "repositories"));
    }

    [Fact]
    public async Task Referrers_are_listed_with_type_and_annotations()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var subject = Digest.Of("pushed later"u8);
        string Attached(string more) => $$""","subject":{"mediaType":"x","digest":"{{subject}}","size":3}{{more}}""";
        var config = await registry.PushBlobAsync("x", "config");
        var sbom = Attached(""","artifactType":"a/sbom","annotations":{"k":"v"}""");
        using var response = await registry.PutManifestAsync("x", "sbom", TestRegistry.Manifest(config, sbom));
        Assert.Equal(subject.ToString(), response.Headers.GetValues("OCI-Subject").Single());
        await registry.PushManifestAsync("x", "signature", TestRegistry.Manifest(config, Attached("")));

        var address = $"/v2/x/referrers/{subject}";
        Assert.Equal(2, (await registry.GetJsonAsync(address))["manifests"]!.AsArray().Count);
        using var filtered = await registry.SendAsync(HttpMethod.Get, $"{address}?artifactType=a/sbom");
        Assert.Equal("artifactType", filtered.Headers.GetValues("OCI-Filters-Applied").Single());
        Assert.Equal(MediaTypes.OciIndex, filtered.Content.Headers.ContentType!.ToString());
        var only = (await registry.GetJsonAsync($"{address}?artifactType=a/sbom"))["manifests"]!.AsArray().Single()!;
        Assert.Equal(("a/sbom", "v"), ((string?)only["artifactType"], (string?)only["annotations"]!["k"]));
        // Without a type of its own, a manifest has the type of its config.
        Assert.Single((await registry.GetJsonAsync($"{address}?artifactType=text/plain"))["manifests"]!.AsArray());
    }

    [Fact]
    public async Task Unknown_subjects_have_no_referrers_and_malformed_ones_are_refused()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var index = await registry.GetJsonAsync($"/v2/none/referrers/{Digest.Of("x"u8)}");
        Assert.Equal((2, MediaTypes.OciIndex), ((int)index["schemaVersion"]!, (string)index["mediaType"]!));
        Assert.Empty(index["manifests"]!.AsArray());
        await registry.RefusesAsync("400 DIGEST_INVALID", HttpMethod.Get, "/v2/x/referrers/latest");
    }

    [Fact]
    public async Task Many_referrers_come_in_pages()
    {
        var limits = new RegistryLimits { ManifestBytesMax = 1000 };
        await using var registry = await TestRegistry.StartAsync(isCluster, limits);
        var subject = Digest.Of("x"u8);
        var pushed = new HashSet<string>();
        var attached = $$""","subject":{"mediaType":"x","digest":"{{subject}}","size":3}""";
        for (var i = 0; i < 5; i++)
            pushed.Add($"{await registry.PushImageAsync("x", $"{i}", $"{i}", attached)}");
        var listed = new List<string>();
        for (var next = $"/v2/x/referrers/{subject}"; next is not null;)
        {
            using var response = await registry.SendAsync(HttpMethod.Get, next);
            var page = (await registry.GetJsonAsync(next))["manifests"]!.AsArray();
            listed.AddRange(page.Select(m => (string)m!["digest"]!));
            next = response.Headers.TryGetValues("Link", out var links) ? links.Single().Split('<', '>')[1] : null;
        }
        Assert.Equal(pushed.Order(StringComparer.Ordinal), listed);
    }

    public sealed class OfDirectory() : ListTests(isCluster: false);

    public sealed class OfCluster() : ListTests(isCluster: true);
}
