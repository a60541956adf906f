using System.Net;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Registry;
using Orchestrator.Tests.Oci;
using Xunit;

namespace Orchestrator.Tests.Registry;

/// <summary>Checks what the registry keeps after a restart and a clean-up.</summary>
public sealed class KeepingTests
{
    private static readonly TimeSpan s_grace = new RegistryLimits().BlobGrace + TimeSpan.FromSeconds(1);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Our_client_pushes_an_image_and_pulls_it_after_a_restart()
    {
        await using var registry = await DirectoryTestRegistry.StartAsync();
        using var client = new RegistryClient(new RegistryOptions());
        var image = TestImage.Of(TestImage.Tar(TestImage.FileEntry("file", "content")));
        var target = ImageReference.Parse($"{registry.Server.Address.Authority}/team/app:1");
        foreach (var (digest, content) in image.Blobs)
        {
            var blob = new Descriptor { Digest = digest, Size = content.Length };
            await client.PushBlobAsync(target, blob, () => new MemoryStream(content), null, Stop);
        }
        await client.PushManifestAsync(target, MediaTypes.OciManifest, image.Manifest.Content, Stop);
        await registry.RestartAsync();

        var moved = ImageReference.Parse($"{registry.Server.Address.Authority}/team/app:1");
        var resolved = await client.ResolveAsync(moved, null, Stop);
        Assert.Equal(image.Manifest.Digest, resolved.Digest);
        var layer = new MemoryStream();
        await client.DownloadBlobAsync(moved, resolved.Manifest.Layers[0], layer, null, Stop);
        Assert.Equal(image.Blobs[image.Layers[0]], layer.ToArray());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Images_without_a_tag_are_removed_after_their_time_if_it_is_limited(bool isLimited)
    {
        var time = new ManualTime();
        var limits = new RegistryLimits
        {
            CleaningPeriod = TimeSpan.FromDays(40), UntaggedLife = isLimited ? TimeSpan.FromDays(7) : null,
        };
        await using var registry = await DirectoryTestRegistry.StartAsync(limits, time);
        var first = await registry.PushImageAsync("a", "latest", "first");
        time.Advance(TimeSpan.FromDays(8));
        await registry.PushImageAsync("a", "latest", "second");
        registry.Server.Cleaning.Clean();
        // The image lost its tag just now.
        Assert.Equal(HttpStatusCode.OK, await registry.StatusAsync(HttpMethod.Get, $"/v2/a/manifests/{first}"));

        time.Advance(TimeSpan.FromDays(8));
        registry.Server.Cleaning.Clean();

        Assert.Equal(
            isLimited ? HttpStatusCode.NotFound : HttpStatusCode.OK,
            await registry.StatusAsync(HttpMethod.Get, $"/v2/a/manifests/{first}"));
        Assert.Equal(HttpStatusCode.OK, await registry.StatusAsync(HttpMethod.Get, "/v2/a/manifests/latest"));
    }

    [Fact]
    public async Task Blobs_without_a_manifest_are_removed_after_their_time()
    {
        var time = new ManualTime();
        await using var registry = await DirectoryTestRegistry.StartAsync(time: time);
        var needed = await registry.PushBlobAsync("a", "needed");
        var manifest = await registry.PushManifestAsync("a", "1", TestRegistry.Manifest(needed));
        var unneeded = await registry.PushBlobAsync("a", "unneeded");
        registry.Server.Cleaning.Clean();
        Assert.True(Has(registry, unneeded.Digest));

        time.Advance(s_grace);
        registry.Server.Cleaning.Clean();
        Assert.False(Has(registry, unneeded.Digest));
        await registry.RefusesAsync("404 BLOB_UNKNOWN", HttpMethod.Get, $"/v2/a/blobs/{unneeded.Digest}");
        Assert.True(Has(registry, needed.Digest) && Has(registry, manifest));

        await registry.SendAsync(HttpMethod.Delete, $"/v2/a/manifests/{manifest}");
        registry.Server.Cleaning.Clean();
        Assert.True(Has(registry, needed.Digest) && !Has(registry, manifest));
        time.Advance(s_grace);
        registry.Server.Cleaning.Clean();
        Assert.False(Has(registry, needed.Digest));
    }

    [Fact]
    public async Task A_blob_that_a_client_has_just_found_is_kept_for_its_manifest()
    {
        var time = new ManualTime();
        await using var registry = await DirectoryTestRegistry.StartAsync(time: time);
        var blob = await registry.PushBlobAsync("a", "old");
        time.Advance(s_grace);
        Assert.Equal(HttpStatusCode.OK, await registry.StatusAsync(HttpMethod.Head, $"/v2/a/blobs/{blob.Digest}"));
        registry.Server.Cleaning.Clean();
        await registry.PushManifestAsync("a", "1", TestRegistry.Manifest(blob));
    }

    [Fact]
    public async Task The_registry_cleans_up_by_itself()
    {
        var time = new ManualTime();
        await using var registry = await DirectoryTestRegistry.StartAsync(new RegistryLimits(), time);
        var blob = await registry.PushBlobAsync("a", "unneeded");
        time.Advance(s_grace);
        await Wait.UntilAsync(() => !Has(registry, blob.Digest));
    }

    [Fact]
    public async Task A_push_to_a_full_disk_fails_and_leaves_nothing()
    {
        using var disk = SmallDisk.Mount();
        await using var registry = await DirectoryTestRegistry.StartAsync(parent: disk.Path);
        var config = await registry.PushBlobAsync("a", "config");
        disk.Fill("filler");
        var upload = await registry.BeginAsync("a");
        await registry.RefusesAsync("500 UNKNOWN", HttpMethod.Patch, upload, new byte[1 << 20]);
        await registry.RefusesAsync("404 BLOB_UPLOAD_UNKNOWN", HttpMethod.Get, upload);
        var manifest = TestRegistry.Manifest(config, $$""","annotations":{"a":"{{new string('x', 10_000)}}"}""");
        using var response = await registry.PutManifestAsync("a", "1", manifest);
        await TestRegistry.RefusedAsync("500 UNKNOWN", response);
        Assert.Empty(Directory.GetFiles(Path.Combine(registry.Data, "tmp")));

        File.Delete(Path.Combine(disk.Path, "filler"));
        await registry.PushManifestAsync("a", "1", manifest);
    }

    [Fact]
    public async Task A_damaged_manifest_is_missing_until_it_is_pushed_again()
    {
        await using var registry = await DirectoryTestRegistry.StartAsync();
        var digest = await registry.PushImageAsync("a", "1", "config");
        await registry.PushImageAsync("a", "2", "other");
        await File.WriteAllTextAsync(Path.Combine(registry.Data, "blobs/sha256", digest.Hex), "damaged", Stop);
        await registry.RestartAsync();
        await registry.RefusesAsync("404 MANIFEST_UNKNOWN", HttpMethod.Get, "/v2/a/manifests/1");
        Assert.Equal(HttpStatusCode.OK, await registry.StatusAsync(HttpMethod.Get, "/v2/a/manifests/2"));
        Assert.Equal(digest, await registry.PushImageAsync("a", "1", "config"));
        Assert.Equal(HttpStatusCode.OK, await registry.StatusAsync(HttpMethod.Get, "/v2/a/manifests/1"));
    }

    private static bool Has(DirectoryTestRegistry registry, Digest digest) =>
        File.Exists(Path.Combine(registry.Data, "blobs/sha256", digest.Hex));
}
