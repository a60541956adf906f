using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Oci;
using Xunit;
using static Orchestrator.Tests.Oci.TestImage;

namespace Orchestrator.Tests.Engine.Images;

/// <summary>Pulls malformed images from a registry. Each error names the image with its registry, and the layer if one
/// is the reason. Nothing stays in the store.</summary>
[AfterGate]
public sealed class BadImageTests : IAsyncLifetime
{
    private readonly TemporaryStore _store = new(
        new RegistryOptions
        {
            RetryDelay = TimeSpan.FromMilliseconds(1), IdleTimeout = TimeSpan.FromSeconds(1), AttemptsMax = 2,
        },
        new ImageStoreOptions { Limits = new UnpackLimits { BytesMax = 50 << 20, EntriesMax = 1000 } });
    private FaultyRegistry _registry = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _registry = await FaultyRegistry.StartAsync();

    public ValueTask DisposeAsync()
    {
        _store.Dispose();
        return _registry.DisposeAsync();
    }

    public static TheoryData<string, string> Layers() => new()
    {
        { "parent", "contains \"..\"" },
        { "absolute link", "which this layer does not have" },
        { "bomb", "its files have more than 52428800 bytes" },
        { "huge size", "its files have more than 52428800 bytes" },
        { "many", "it has more than 1000 files" },
        { "no tar", "" },
        { "cut", "" },
    };

    [Theory]
    [MemberData(nameof(Layers))]
    public async Task A_bad_layer_is_refused(string kind, string cause)
    {
        var tar = kind switch
        {
            "parent" => Tar(FileEntry("../../evil")),
            "absolute link" => Tar(LinkEntry(System.Formats.Tar.TarEntryType.HardLink, "a", "/etc/passwd")),
            "bomb" => Tar(FileEntry("zeros", new string('\0', 60 << 20))),
            "huge size" => HugeTar(),
            "many" => Tar(Enumerable.Range(0, 1001).Select(i => FileEntry($"f{i}"))),
            "no tar" => Encoding.UTF8.GetBytes(new string('x', 5000)),
            _ => Tar(FileEntry("f", new string('x', 5000)))[..2000],
        };
        var image = Of(tar);
        var error = await RefusalAsync(_registry.Add("some/image:1", image));
        Assert.StartsWith(
            $"layer {image.Layers[0]} of image {_registry.Address}/some/image", error, StringComparison.Ordinal);
        Assert.Contains(cause, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wrong_diff_id_is_refused()
    {
        var image = Of(Platform.Current, [Tar(FileEntry("f"))], [Digest.Of("other"u8)]);
        var error = await RefusalAsync(_registry.Add("some/image:1", image));
        Assert.Contains("the image's config says", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-1, "more than the")]
    [InlineData(1, "truncated")]
    public async Task A_wrong_size_is_refused(int more, string cause)
    {
        var image = Of(Tar(FileEntry("f")));
        var manifest = JsonNode.Parse(image.Manifest.Content)!;
        var layer = manifest["layers"]![0]!;
        layer["size"] = layer["size"]!.GetValue<long>() + more;
        var content = JsonSerializer.SerializeToUtf8Bytes(manifest);
        _registry.Add("some/image:0", image);
        var error = await RefusalAsync(_registry.Add(
            "some/image:1", new FetchedManifest(Digest.Of(content), MediaTypes.OciManifest, content)));
        Assert.StartsWith(
            $"blob {image.Layers[0]} of image {_registry.Address}/some/image", error, StringComparison.Ordinal);
        Assert.Contains(cause, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_index_in_an_index_is_refused()
    {
        var image = Of(Tar(FileEntry("f")));
        var inner = IndexOf((Platform.Current.Architecture, image));
        _registry.Add("some/image:0", inner);
        var outer = IndexOf((Platform.Current.Architecture, image with { Manifest = inner }));
        var error = await RefusalAsync(_registry.Add("some/image:1", outer));
        Assert.StartsWith(
            $"blob {inner.Digest} of image {_registry.Address}/some/image", error, StringComparison.Ordinal);
        Assert.Contains("an index inside another index", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_archive_with_an_index_in_an_index_is_refused()
    {
        var image = Of(Tar(FileEntry("f")));
        var inner = IndexOf((Platform.Current.Architecture, image));
        var outer = IndexOf((Platform.Current.Architecture, image with { Manifest = inner }));
        // The entry states its type.
        var content = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(outer.Content)
            .Replace("image.manifest.v1", "image.index.v1", StringComparison.Ordinal));
        outer = new FetchedManifest(Digest.Of(content), MediaTypes.OciIndex, content);
        var blobs = new Dictionary<Digest, byte[]>(image.Blobs) { [inner.Digest] = inner.Content };
        var archive = Path.Combine(_store.Directory.FullName, "archive.tar");
        await (image with { Manifest = outer, Blobs = blobs }).WriteArchiveAsync(archive);
        var cause = $"archive {archive}: {inner.Digest} is an index inside another index; expected a manifest";
        var loading = await Assert.ThrowsAsync<InvalidDataException>(() => _store.Store.LoadAsync(archive, null, Stop));
        Assert.StartsWith(
            $"archive {archive}: the image does not support the platform", loading.Message, StringComparison.Ordinal);
        using var client = new RegistryClient(new RegistryOptions());
        var pushing = await Assert.ThrowsAsync<InvalidDataException>(
            () => new ImagePublisher(client).PushArchiveAsync(archive, _registry.Reference("a:1"), null, Stop));
        Assert.Equal(cause, pushing.Message);
        Assert.Empty(_store.Content);
        Assert.Empty(_registry.Requests);
    }

    [Theory]
    [InlineData("401", "unauthorized: 401 Unauthorized")]
    [InlineData("404", "not found: 404 Not Found")]
    [InlineData("429", "the registry answered 429 Too Many Requests")]
    [InlineData("500", "the registry answered 500 Internal Server Error")]
    [InlineData("page", "the registry answered with something other than a manifest")]
    [InlineData("stall", "unreachable: no answer for 1 s")]
    public async Task A_registry_that_does_not_send_the_manifest_is_named(string fault, string cause)
    {
        var image = _registry.Add("some/image:1", Of(Tar(FileEntry("f"))));
        _registry.Fault = async context =>
        {
            if (int.TryParse(fault, out var status))
                context.Response.StatusCode = status;
            else if (fault == "page")
                await Results.Content("<html>Please log in</html>", "text/html").ExecuteAsync(context);
            else
                await Task.Delay(Timeout.Infinite, context.RequestAborted)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return true;
        };
        Assert.Equal($"image {image}: {cause}", await RefusalAsync(image));
    }

    /// <summary>Returns a tar whose second file has the largest possible size in its header.</summary>
    private static byte[] HugeTar()
    {
        // The writer replaces a record "size", so the record gets its name afterwards.
        var record = new Dictionary<string, string> { ["SIZE"] = $"{long.MaxValue}" };
        var tar = Tar(FileEntry("first", "x"), FileEntry("second", "x", pax: record));
        "size"u8.CopyTo(tar.AsSpan(tar.AsSpan().IndexOf("SIZE="u8)));
        return tar;
    }

    private async Task<string> RefusalAsync(ImageReference image)
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(() => _store.Store.PullAsync(image, null, null, Stop));
        Assert.True(error is RegistryException or InvalidDataException, error.ToString());
        Assert.DoesNotContain('\n', error.Message);
        Assert.Empty(_store.Store.Images);
        Assert.Empty(_store.Content);
        return error.Message;
    }
}
