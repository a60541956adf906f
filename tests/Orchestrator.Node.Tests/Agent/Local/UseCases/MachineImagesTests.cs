using Orchestrator.Engine.Images;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Tests.Engine.Images;
using Orchestrator.Tests.Oci;
using Xunit;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class MachineImagesTests : IDisposable
{
    private readonly TemporaryStore _store = new();
    private readonly List<Digest> _used = [];
    private readonly MachineImages _images;

    public MachineImagesTests() => _images = new MachineImages(
        _store.Store, new LocalEvents(), i => _used.Contains(i.Digest) ? ["web"] : []);

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task An_image_goes_with_its_last_name()
    {
        var digest = await LoadAsync("one");
        var name = Assert.Single(_images.Inspect(digest.ToString()).References);
        _images.Tag(digest.Hex[..12], "web:2");
        var removed = _images.Remove("web:2");
        Assert.Equal(["docker.io/library/web:2"], removed.Untagged);
        Assert.Null(removed.Digest);
        _used.Add(digest);
        var refusal = Assert.Throws<LocalRefusal>(() => _images.Remove(name));
        Assert.Equal($"image {name} is in use by web; remove them first", refusal.Message);
        _used.Clear();
        Assert.Equal(digest.ToString(), _images.Remove(name).Digest);
        Assert.Equal(LocalRefusalKind.NotFound, Assert.Throws<LocalRefusal>(() => _images.Inspect(name)).Kind);
    }

    [Fact]
    public async Task A_prune_leaves_named_and_used_images()
    {
        var (nameless, named) = (await LoadAsync("one"), await LoadAsync("two"));
        Assert.Equal(["web"], Inspect(used: named));
        var pruned = _images.Prune(all: false);
        Assert.Equal([nameless.ToString()], pruned.Names);
        Assert.True(pruned.Bytes > 0);
        Assert.Empty(_images.Prune(all: true).Names);
        _used.Clear();
        Assert.Single(_images.Prune(all: true).Names);
        Assert.Empty(_images.List());
    }

    [Fact]
    public async Task A_prune_counts_a_shared_layer_once_and_not_if_it_stays()
    {
        var shared = TestImage.Tar(TestImage.FileEntry("base", new string('x', 1 << 20)));
        async Task<Digest> Load(string file) => (await _store.LoadAsync(
            TestImage.Of(shared, TestImage.Tar(TestImage.FileEntry(file))))).Digest;
        var first = await Load("one");
        await Load("two");
        await Load("three");
        _used.Add(first);
        Assert.InRange(_images.Prune(all: true).Bytes, 1, 100_000);
        await Load("two");
        await Load("three");
        _used.Clear();
        Assert.InRange(_images.Prune(all: true).Bytes, 1 << 20, 3 << 19);
    }

    [Fact]
    public async Task Each_platform_of_an_image_can_be_pulled_and_saved()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var registry = await FaultyRegistry.StartAsync();
        var images = new[] { "amd64", "arm64" }.Select(a => (Architecture: a, Image: TestImage.Of(
            new Platform("linux", a), [TestImage.Tar(TestImage.FileEntry(a))], null))).ToArray();
        foreach (var (architecture, image) in images)
            registry.Add($"multi:{architecture}", image);
        var name = registry.Add("multi:1", TestImage.IndexOf(images)).ToString();
        foreach (var (architecture, image) in images)
        {
            var pulled = await _images.PullAsync(
                name, onlyIfMissing: false, login: null, new Progress<PullProgress>(), stop,
                $"linux/{architecture}");
            Assert.Equal(image.Manifest.Digest.ToString(), pulled.Image.Digest);
            await _images.SaveAsync([name], Stream.Null, stop, $"linux/{architecture}");
        }
        var refusal = await Assert.ThrowsAsync<LocalRefusal>(
            () => _images.SaveAsync([name], Stream.Null, stop, "linux/amd64"));
        Assert.Equal(
            $"image {name} is here for linux/arm64, not for linux/amd64; "
            + "`orc pull --platform linux/amd64` pulls that one", refusal.Message);
    }

    [Fact]
    public async Task A_pull_goes_on_when_another_user_cancels_the_same_one()
    {
        await using var registry = await FaultyRegistry.StartAsync();
        var image = TestImage.Of(TestImage.Tar(TestImage.FileEntry("file", "content")));
        var name = registry.Add("app:1", image).ToString();
        var (first, second) = (new LayerWatch(), new LayerWatch());
        using var cancelled = new CancellationTokenSource();
        var isCancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        registry.Fault = async context =>
        {
            if (!context.Request.Path.Value!.EndsWith(image.Layers[0].Hex, StringComparison.Ordinal)
                || isCancelled.Task.IsCompleted)
                return false;
            var content = image.Blobs[image.Layers[0]];
            context.Response.ContentLength = content.Length;
            // Send single bytes slowly, so that the download is not complete before both pulls wait for it.
            var sent = 0;
            for (; sent < content.Length - 1 && !(first.Seen.IsCompleted && second.Seen.IsCompleted); sent++)
            {
                await context.Response.Body.WriteAsync(content.AsMemory(sent, 1), context.RequestAborted);
                await Task.WhenAny(Task.WhenAll(first.Seen, second.Seen), Task.Delay(20, context.RequestAborted));
            }
            await isCancelled.Task;
            // End the connection, so that the second pull must send another request with the client of the cancelled
            // pull.
            context.Abort();
            return true;
        };

        Task<PullResult> Pull(LayerWatch progress, CancellationToken stop) =>
            _images.PullAsync(name, false, new RegistryLogin { Username = "ann" }, progress, stop);
        var begun = Pull(first, cancelled.Token);
        await first.Seen;
        var joined = Pull(second, TestContext.Current.CancellationToken);
        await second.Seen;
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => begun);
        isCancelled.SetResult();

        Assert.Equal(image.Manifest.Digest.ToString(), (await joined).Image.Digest);
    }

    [Fact]
    public async Task Each_platform_of_an_archive_can_be_loaded()
    {
        var stop = TestContext.Current.CancellationToken;
        var images = new[] { "amd64", "arm64" }.Select(a => (Architecture: a, Image: TestImage.Of(
            new Platform("linux", a), [TestImage.Tar(TestImage.FileEntry(a))], null))).ToArray();
        var archive = new MemoryStream();
        await using (var writer = new OciArchiveWriter(archive))
        {
            foreach (var (digest, content) in images.SelectMany(i => i.Image.Blobs).DistinctBy(b => b.Key))
                await writer.AddBlobAsync(
                    new Descriptor { Digest = digest, Size = content.Length }, new MemoryStream(content), stop);
            foreach (var (_, image) in images)
                await writer.AddBlobAsync(
                    new Descriptor { Digest = image.Manifest.Digest, Size = image.Manifest.Content.Length },
                    new MemoryStream(image.Manifest.Content), stop);
            await writer.AddImageAsync(TestImage.IndexOf(images), ImageReference.Parse("multi:1"), stop);
        }
        foreach (var (architecture, image) in images)
        {
            var loaded = Assert.Single(
                await _images.LoadAsync(new MemoryStream(archive.ToArray()), stop, $"linux/{architecture}"));
            Assert.Equal((architecture, image.Manifest.Digest.ToString()), (loaded.Architecture, loaded.Digest));
            Assert.Equal(["docker.io/library/multi:1"], loaded.References);
        }
        var error = await Assert.ThrowsAsync<InvalidDataException>(
            () => _images.LoadAsync(new MemoryStream(archive.ToArray()), stop, "linux/s390x"));
        Assert.Contains("does not support the platform linux/s390x", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_archive_of_another_platform_is_refused_if_one_is_chosen()
    {
        var path = Path.Combine(_store.Directory.FullName, "one.tar");
        await TestImage.Of(new Platform("linux", "arm64"), [TestImage.Tar(TestImage.FileEntry("x"))], null)
            .WriteArchiveAsync(path);
        await using var archive = File.OpenRead(path);
        var error = await Assert.ThrowsAsync<InvalidDataException>(
            () => _images.LoadAsync(archive, TestContext.Current.CancellationToken, "linux/amd64"));
        Assert.EndsWith(
            "image docker.io/library/test:1 is for the platform linux/arm64, not for linux/amd64", error.Message,
            StringComparison.Ordinal);
        Assert.Empty(_images.List());
    }

    [Fact]
    public async Task An_image_that_is_here_needs_no_registry()
    {
        var digest = await LoadAsync("one");
        var name = _images.Inspect(digest.ToString()).References[0];
        var pulled = await _images.PullAsync(
            name, onlyIfMissing: true, login: null, new Progress<PullProgress>(),
            TestContext.Current.CancellationToken);
        Assert.Equal((digest.ToString(), true), (pulled.Image.Digest, pulled.WasHere));
    }

    // All archives contain the same image name, so the name belongs to the image that was loaded last.
    private async Task<Digest> LoadAsync(string file) =>
        (await _store.LoadAsync(TestImage.Of(TestImage.Tar(TestImage.FileEntry(file))))).Digest;

    private IReadOnlyList<string> Inspect(Digest used)
    {
        _used.Add(used);
        return [.. _images.Inspect(used.ToString()).UsedBy];
    }

    private sealed class LayerWatch : IProgress<PullProgress>
    {
        private readonly TaskCompletionSource _seen = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Seen => _seen.Task;

        public void Report(PullProgress value) => _seen.TrySetResult();
    }
}
