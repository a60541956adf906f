using Orchestrator.Engine.Images;
using Orchestrator.Linux;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Oci;
using Xunit;
using static Orchestrator.Tests.Oci.TestImage;

namespace Orchestrator.Tests.Engine.Images;

public sealed class ImageCommitTests : IDisposable
{
    private static readonly HistoryEntry s_step = new()
    {
        Created = DateTimeOffset.UnixEpoch.AddDays(1),
        CreatedBy = "sh -c change",
        Comment = "changed",
    };

    private readonly TemporaryStore _store = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task An_image_gets_one_more_layer_and_outlives_a_restart()
    {
        var parent = await _store.LoadAsync(Of(Tar(FileEntry("old"), FileEntry("gone"))));
        var image = await CommitAsync(parent, MakeChanges());
        _store.Reopen();
        var found = _store.Store.Find(ImageReference.Parse("changed:1"))!;
        Assert.Equal(image.Digest, found.Digest);
        Assert.Equal(parent.LayerDirectories, found.LayerDirectories.Skip(1));
        Assert.Equal("new", await File.ReadAllTextAsync(found.LayerDirectories[0] + "/file", Stop));
        Assert.Equal(0ul, FileSystem.Status(found.LayerDirectories[0] + "/gone")!.Value.DeviceOfNode);
        Assert.Equal(["serve"], found.Config.Cmd);
        Assert.Equal([null, "sh -c change"], found.Config.History!.Select(s => s.CreatedBy));
        Assert.All(_store.Store.GetSteps(found), s => Assert.True(s.Layer!.Size > 0));
    }

    [Fact]
    public async Task Equal_changes_are_stored_once()
    {
        var parent = await _store.LoadAsync(Of(Tar(FileEntry("old"))));
        var changes = MakeChanges();
        var first = await CommitAsync(parent, changes);
        var before = _store.Content;
        Assert.Equal(first.Digest, (await CommitAsync(parent, changes)).Digest);
        Assert.Equal(before, _store.Content);
    }

    [Fact]
    public async Task A_refused_commit_leaves_nothing()
    {
        var parent = await _store.LoadAsync(Of(Tar(FileEntry("old"))));
        var (before, changes) = (_store.Content, MakeChanges());
        await File.WriteAllTextAsync(Path.Combine(changes, ".wh.x"), "", Stop);
        await Assert.ThrowsAsync<InvalidDataException>(() => CommitAsync(parent, changes));
        Assert.Equal(before, _store.Content);
    }

    [Fact]
    public async Task Saved_images_are_loaded_with_their_names_and_digests()
    {
        var parent = await _store.LoadAsync(Of(Tar(FileEntry("old"))));
        var image = await CommitAsync(parent, MakeChanges());
        var path = Path.Combine(_store.Directory.FullName, "saved.tar");
        var names = new[] { ImageReference.Parse("changed:1"), ImageReference.Parse("changed:2") };
        await using (var file = File.Create(path))
            await _store.Store.SaveAsync([(image, names), (parent, [])], file, Stop);
        _store.Store.Prune(new HashSet<Digest>());
        Assert.Empty(_store.Content);
        var loaded = await _store.Store.LoadAsync(path, null, Stop);
        Assert.Equal([image.Digest, parent.Digest], loaded.Select(i => i.Digest));
        Assert.Equal(names.Select(n => n.ToString()), loaded[0].References);
        Assert.Empty(loaded[1].References);
    }

    [Fact]
    public async Task A_layer_in_another_compression_is_saved_in_the_stored_one()
    {
        var layer = Tar(FileEntry("shared", new string('s', 5000)));
        var first = Of(layer);
        var slow = GzipSlowly(layer);
        var second = Of(layer).WithLayer(slow);
        var other = await _store.LoadAsync(first);
        var image = await _store.LoadAsync(second);
        Assert.False(File.Exists(Path.Combine(_store.Root, "blobs/sha256", Digest.Of(slow).Hex)));
        Assert.True(_store.Store.Remove(other.Digest));
        var saved = new MemoryStream();
        await _store.Store.SaveAsync([(image, [])], saved, Stop);
        _store.Store.Prune(new HashSet<Digest>());
        saved.Position = 0;
        var loaded = Assert.Single(await _store.Store.LoadAsync(saved, null, Stop));
        Assert.Equal(image.Config.DiffIds, loaded.Config.DiffIds);
    }

    [Fact]
    public async Task An_image_is_pushed_and_pulled_again()
    {
        using var registry = await DebianRegistry.StartAsync();
        using var client = new RegistryClient(new RegistryOptions());
        var parent = await _store.LoadAsync(Of(Tar(FileEntry("old"))));
        var image = await CommitAsync(parent, MakeChanges());
        var pushed = await _store.Store.PushAsync(image, registry.Reference("x:1"), client, null, Stop);
        _store.Store.Prune(new HashSet<Digest>());
        var pulled = await _store.Store.PullAsync(registry.Reference("x:1"), null, null, Stop);
        Assert.Equal((image.Digest, pushed), (pulled.Digest, pulled.Digest));
        Assert.True(File.Exists(pulled.LayerDirectories[0] + "/file"));
    }

    private Task<StoredImage> CommitAsync(StoredImage parent, string changes) => _store.Store.CommitAsync(
        new ImageCommit(
            parent, changes, new ExecutionParameters { Cmd = ["serve"] }, s_step, ImageReference.Parse("changed:1")),
        Stop);

    /// <summary>Makes a directory as overlayfs does: a new file, and the mark of a deleted one.</summary>
    private string MakeChanges()
    {
        var changes = _store.Directory.CreateSubdirectory("changes").FullName;
        File.WriteAllText(Path.Combine(changes, "file"), "new");
        FileSystem.MakeNode(Path.Combine(changes, "gone"), FileKind.CharacterDevice, 0);
        return changes;
    }

    private static byte[] GzipSlowly(byte[] content)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new System.IO.Compression.GZipStream(
            compressed, System.IO.Compression.CompressionLevel.SmallestSize, leaveOpen: true))
            gzip.Write(content);
        return compressed.ToArray();
    }
}
