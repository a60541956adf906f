using Orchestrator.Engine.Images;
using Orchestrator.Engine.Images.Checking;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Linux;
using Orchestrator.Oci;
using Orchestrator.Tests.Oci;
using Xunit;

namespace Orchestrator.Tests.Engine.Images.Checking;

/// <summary>Damages a store with one image, which another machine also has.</summary>
public sealed class StoreCheckTests : IDisposable
{
    private readonly TestImage _image = TestImage.Of(TestImage.Tar(
        TestImage.FileEntry("etc/hosts", "localhost"), TestImage.FileEntry("bin/tool", new string('x', 100_000))));
    private readonly TemporaryStore _store;
    private bool _isAlone;

    public StoreCheckTests() => _store = new TemporaryStore(stores: new ImageStoreOptions
    {
        Share = async (_, blob, destination, _, _, stop) => await destination.WriteAsync(
            _isAlone ? throw new IOException("no other node sends it") : ContentOf(blob.Digest), stop),
    });

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("flip a byte of the layer", StoreContent.Blob, false)]
    [InlineData("shorten the layer", StoreContent.Blob, false)]
    [InlineData("delete the layer", StoreContent.Blob, true)]
    [InlineData("flip a byte of the manifest", StoreContent.Blob, false)]
    [InlineData("delete the config", StoreContent.Blob, true)]
    [InlineData("delete the unpacked layer", StoreContent.Layer, true)]
    [InlineData("delete an unpacked file", StoreContent.Layer, false)]
    [InlineData("shorten an unpacked file", StoreContent.Layer, false)]
    [InlineData("break the record", StoreContent.Record, false)]
    public async Task Damage_is_found_and_repaired(string damage, StoreContent kind, bool isMissing)
    {
        var image = await LoadAsync();
        Damage(damage, image);

        var fault = Assert.Single(await CheckAsync(isFull: false));

        Assert.Equal((kind, isMissing, null), (fault.Kind, fault.IsMissing, fault.Failure));
        Assert.Equal("docker.io/library/test:1", fault.Image);
        // After a reboot, the store deletes layers that are still marked as unsynced.
        Assert.Empty(Directory.GetFiles(Path.Combine(_store.Root, "unsynced")));
        Assert.Empty(await CheckAsync(isFull: true));
        _store.Reopen();
        Assert.Equal(["docker.io/library/test:1"], _store.Store.Find(image.Digest)!.References);
        Assert.Equal("localhost", await File.ReadAllTextAsync(FileOf(image, "etc/hosts"), Stop));
    }

    [Fact]
    public async Task Changed_content_of_the_same_size_is_found_by_a_full_check()
    {
        var image = await LoadAsync();
        var file = FileOf(image, "etc/hosts");
        var time = File.GetLastWriteTimeUtc(file);
        await File.WriteAllTextAsync(file, "remotehst", Stop);
        File.SetLastWriteTimeUtc(file, time);
        using var used = File.OpenRead(file);

        Assert.Empty(await CheckAsync(isFull: false));
        var fault = Assert.Single(await CheckAsync(isFull: true));

        Assert.Equal((StoreContent.Layer, false, null), (fault.Kind, fault.IsMissing, fault.Failure));
        Assert.Equal("localhost", await File.ReadAllTextAsync(file, Stop));
        // A running container may still use the old directory.
        Assert.Single(Directory.GetFiles(Path.Combine(_store.Root, "replaced"), "hosts", SearchOption.AllDirectories));
    }

    [Theory, InlineData("trusted.overlay.origin", 0), InlineData("trusted.overlay.opaque", 1)]
    public async Task A_full_check_ignores_the_notes_that_a_build_leaves_on_files(string attribute, int faults)
    {
        ExtendedAttributes.Set(FileOf(await LoadAsync(), "etc"), attribute, "y"u8);

        Assert.Equal(faults, (await CheckAsync(isFull: true)).Count);
    }

    [Fact]
    public async Task The_mode_of_a_whiteout_is_no_content()
    {
        var directory = FileOf(await LoadAsync(), "etc");
        using (var parent = ByteDirectory.Open(directory))
            Assert.True(parent.TryMakeNode("gone"u8, FileKind.CharacterDevice));
        var unpacked = TreeHash.Of(directory, withContent: true, Stop);

        File.SetUnixFileMode(Path.Combine(directory, "gone"), UnixFileMode.None);

        Assert.Equal(unpacked, TreeHash.Of(directory, withContent: true, Stop));
    }

    [Fact]
    public async Task Damage_without_another_source_is_reported_each_time()
    {
        var image = await LoadAsync();
        Damage("flip a byte of the layer", image);
        _isAlone = true;

        for (var i = 0; i < 2; i++)
        {
            var fault = Assert.Single(await CheckAsync(isFull: false));
            Assert.Contains("no other node", fault.Failure, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_layer_that_cannot_be_compared_is_not_called_damaged()
    {
        var image = await LoadAsync();
        var full = _store.Store.Content.Temporaries;
        Mounts.Mount("tmpfs", full, "tmpfs", MountFlags.None, "size=40k");
        try
        {
            var fault = Assert.Single(await CheckAsync(isFull: true));

            Assert.Equal((StoreContent.Layer, true), (fault.Kind, fault.IsUnchecked));
            Assert.Contains("No space left on device", fault.Failure, StringComparison.Ordinal);
            Damage("delete an unpacked file", image);
            Assert.False(Assert.Single(await CheckAsync(isFull: true)).IsUnchecked);
        }
        finally
        {
            Mounts.Unmount(full);
        }
        Assert.True(File.Exists(FileOf(image, "etc/hosts")));
    }

    [Fact]
    public async Task An_image_that_is_removed_meanwhile_is_not_missing()
    {
        var image = await LoadAsync();
        var other = await _store.LoadAsync(TestImage.Of(TestImage.Tar(TestImage.FileEntry("other", "file"))));
        Damage("flip a byte of the layer", image);

        var fault = Assert.Single(await CheckAsync(isFull: false, () => _store.Store.Remove(other.Digest)));

        Assert.Equal(_image.Layers[0], fault.Digest);
    }

    [Fact]
    public async Task A_check_changes_nothing_that_is_right()
    {
        await LoadAsync();
        var before = Files();

        Assert.Empty(await CheckAsync(isFull: true));

        Assert.Equal(before, Files());
    }

    [Fact]
    public async Task A_damaged_blob_that_nothing_needs_is_deleted()
    {
        await LoadAsync();
        var path = _store.Store.Content.PathOf(Digest.Of("nothing"u8));
        await File.WriteAllTextAsync(path, "other", Stop);

        var fault = Assert.Single(await CheckAsync(isFull: false));

        Assert.Equal(("", null), (fault.Image, fault.Failure));
        Assert.False(File.Exists(path));
    }

    public void Dispose() => _store.Dispose();

    private byte[] ContentOf(Digest blob) =>
        blob == _image.Manifest.Digest ? _image.Manifest.Content : _image.Blobs[blob];

    private async Task<StoredImage> LoadAsync()
    {
        var image = await _store.LoadAsync(_image);
        // The store notes the files of new layers after it has flushed them.
        await Wait.UntilAsync(() => Directory.GetFiles(Path.Combine(_store.Root, "unsynced")).Length == 0);
        return image;
    }

    private async Task<List<StoreFault>> CheckAsync(bool isFull, Action? found = null)
    {
        var faults = new List<StoreFault>();
        await _store.Store.CheckAsync(isFull, [], fault =>
        {
            faults.Add(fault);
            found?.Invoke();
            return Task.CompletedTask;
        }, Stop);
        return faults;
    }

    private void Damage(string how, StoredImage image)
    {
        var content = _store.Store.Content;
        var layer = content.PathOf(_image.Layers[0]);
        Action damage = how switch
        {
            "flip a byte of the layer" => () => Flip(layer),
            "shorten the layer" => () => Shorten(layer),
            "delete the layer" => () => File.Delete(layer),
            "flip a byte of the manifest" => () => Flip(content.PathOf(image.Digest)),
            "delete the config" => () => File.Delete(content.PathOf(_store.Store.Records[0].Record.ConfigDigest)),
            "delete the unpacked layer" => () => Directory.Delete(image.LayerDirectories[0], recursive: true),
            "delete an unpacked file" => () => File.Delete(FileOf(image, "bin/tool")),
            "shorten an unpacked file" => () => Shorten(FileOf(image, "bin/tool")),
            _ => () => Shorten(Path.Combine(_store.Root, "images", image.Digest.Hex + ".json")),
        };
        damage();
    }

    private static string FileOf(StoredImage image, string name) => Path.Combine(image.LayerDirectories[0], name);

    private static void Flip(string path)
    {
        var content = File.ReadAllBytes(path);
        content[content.Length / 2] ^= 1;
        File.WriteAllBytes(path, content);
    }

    private static void Shorten(string path)
    {
        using var file = File.OpenWrite(path);
        file.SetLength(file.Length / 2);
    }

    private List<string> Files() =>
    [
        .. Directory.EnumerateFileSystemEntries(_store.Root, "*", SearchOption.AllDirectories)
            .Where(p => !p.StartsWith(_store.Store.Content.Temporaries, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal)
            .Select(p => $"{p} {File.GetLastWriteTimeUtc(p):O}"),
    ];
}
