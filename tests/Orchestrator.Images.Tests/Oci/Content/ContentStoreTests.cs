using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Xunit;

namespace Orchestrator.Tests.Oci.Content;

public sealed class ContentStoreTests : IDisposable
{
    private readonly TemporaryContent _content = new();

    private ContentStore Store => _content.Store;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _content.Dispose();

    [Fact]
    public async Task A_blob_is_a_file_named_by_its_digest()
    {
        var data = "layer"u8.ToArray();
        var blob = new Descriptor { Digest = Digest.Of(data), Size = data.Length };
        Assert.False(await Store.IsIntactAsync(blob, Stop));
        await Store.AddAsync(blob, (_, file, _, c) => file.WriteAsync(data, c).AsTask(), new Progress<long>(), Stop);
        Assert.True(await Store.IsIntactAsync(blob, Stop));
        Assert.Equal([$"blobs/sha256/{blob.Digest.Hex}"], _content.Files);
        await File.WriteAllTextAsync(Store.PathOf(blob.Digest), "LAYER", Stop);
        Assert.False(await Store.IsIntactAsync(blob, Stop));
    }

    [Fact]
    public async Task A_blob_that_cannot_be_read_is_not_intact()
    {
        var blob = new Descriptor { Digest = _content.Add("layer"), Size = -1 };
        await using var locked = new FileStream(
            Store.PathOf(blob.Digest), FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        Assert.False(await Store.IsIntactAsync(blob, Stop));
    }

    [Fact]
    public async Task A_blob_that_cannot_be_had_leaves_nothing()
    {
        var blob = new Descriptor { Digest = Digest.Of("a"u8), Size = 1 };
        await Assert.ThrowsAsync<InvalidDataException>(() => Store.AddAsync(
            blob, (_, _, _, _) => throw new InvalidDataException(), new Progress<long>(), Stop));
        Assert.Empty(_content.Files);
    }

    [Fact]
    public void A_clean_up_keeps_what_is_needed_or_held()
    {
        var (needed, held, other) = (_content.Add("needed"), _content.Add("held"), _content.Add("other"));
        Store.Protect(() => [needed]);
        Store.Protect(() => []);
        using (Store.Hold([held]))
        using (Store.Hold([held]))
            Store.RemoveUnneeded();
        Assert.True(File.Exists(Store.PathOf(needed)));
        Assert.True(File.Exists(Store.PathOf(held)));
        Assert.False(File.Exists(Store.PathOf(other)));
        Store.RemoveUnneeded();
        Assert.Equal([$"blobs/sha256/{needed.Hex}"], _content.Files);
    }

    [Fact]
    public async Task A_blob_released_during_a_clean_up_stays()
    {
        var blob = _content.Add("new");
        var hold = Store.Hold([blob]);
        Task? releasing = null;
        Store.Protect(() =>
        {
            releasing = Task.Run(hold.Dispose, Stop);
            releasing.Wait(TimeSpan.FromMilliseconds(100), Stop);
            return [];
        });
        Store.RemoveUnneeded();
        await releasing!;
        Assert.True(File.Exists(Store.PathOf(blob)));
    }

    [Fact]
    public void Unfinished_files_go_when_the_store_opens()
    {
        File.WriteAllText(Store.NewTemporary(), "half");
        _content.Reopen();
        Assert.Empty(_content.Files);
    }

    [Fact]
    public void A_store_is_open_once_and_closed_to_other_users()
    {
        var error = Assert.Throws<IOException>(() => new ContentStore(_content.Root));
        Assert.Contains("in use by another process", error.Message, StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute,
            File.GetUnixFileMode(_content.Root));
    }

    [Fact]
    public void A_blob_that_arrives_during_a_clean_up_stays()
    {
        var late = Store.PathOf(Digest.Parse($"sha256:{new string('a', 64)}"));
        Store.Protect(() =>
        {
            Store.WriteFile(late, []);
            return [];
        });

        Store.RemoveUnneeded();

        Assert.True(File.Exists(late));
    }
}
