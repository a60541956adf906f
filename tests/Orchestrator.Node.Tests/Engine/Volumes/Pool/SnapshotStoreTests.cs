using System.IO.MemoryMappedFiles;
using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes.Pool;

/// <summary>Sends snapshots between two real pools.</summary>
[AfterGate]
public sealed class SnapshotStoreTests : IDisposable
{
    private const string Name = "data";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-pools-");
    private readonly VolumeStore _owner, _standby;

    public SnapshotStoreTests() => (_owner, _standby) = (Store("owner"), Store("standby"));

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _owner.Pool.Close();
        _standby.Pool.Close();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Cut_and_damaged_streams_leave_the_last_good_copy()
    {
        var good = await BeginAsync();
        var (next, stream) = await WriteAsync("second", good);
        byte[] damaged = [.. stream];
        damaged[^40] ^= 1;

        foreach (var bad in (byte[][])[stream[..^30], damaged, [], "no stream at all, only some text"u8.ToArray()])
            await Assert.ThrowsAnyAsync<IOException>(() => ReceiveAsync(next, bad));

        Assert.Single(Directory.GetFileSystemEntries(_standby.Snapshots.DirectoryOf(Name)));
        Assert.False(_standby.Snapshots.Delete(Name, good));
        _standby.Settle(Name, "standby-7-9-0");
        Assert.Equal("first", Read(_standby.PathOf(Name)));
    }

    [Fact]
    public async Task Only_the_copy_of_the_epoch_is_promoted_and_no_later_one_is_recorded()
    {
        var good = await BeginAsync();
        Assert.Throws<ContainerException>(() => _standby.Settle(Name, "standby-8-9-0"));

        _standby.Settle(Name, "standby-7-9-0");

        Assert.Throws<IOException>(() => Commit(good));
    }

    [Fact]
    public async Task A_disk_that_went_back_to_its_time_as_the_standby_promotes_no_older_copy()
    {
        var good = await BeginAsync();
        var (promoted, _) = await WriteAsync("second", good);

        Assert.Throws<ContainerException>(() => _standby.Settle(Name, $"standby-7-9-0-{promoted}"));

        _standby.Settle(Name, $"standby-7-9-0-{good}");
        Assert.Equal("first", Read(_standby.PathOf(Name)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_former_owner_keeps_its_files_if_they_have_changed(bool changes)
    {
        var promoted = await BeginAsync();
        if (changes)
            await File.WriteAllTextAsync(Path.Combine(_owner.PathOf(Name), "text"), "unsent", Stop);

        _owner.Retire(Name, "", promoted);

        Assert.Null(_owner.Find(Name));
        Assert.Equal(changes ? ["unsent"] : [], _owner.Snapshots.List(Name).Where(s => s.Kind == PoolSnapshot.Unsent)
            .Select(snapshot => Read(_owner.SnapshotPath(Name, snapshot.Name))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_flushed_write_counts_as_a_change_after_a_power_loss(bool writes)
    {
        var promoted = await BeginAsync();
        using (var file = File.OpenWrite(Path.Combine(_owner.PathOf(Name), "text")))
        {
            file.Write(writes ? "unsent"u8 : []);
            file.Flush(flushToDisk: true);
        }
        // A copy of the mounted file is what a disk has after a power loss.
        var disk = Path.GetDirectoryName(_owner.Pool.LiveDirectory) + ".img";
        PoolTool.Run("cp", "--sparse=always", disk, disk + ".lost");
        _owner.Pool.Close();
        File.Move(disk + ".lost", disk, overwrite: true);

        _owner.Pool.Open();

        Assert.Equal(writes ? "unsent" : "first", Read(_owner.PathOf(Name)));
        Assert.Equal(!writes, _owner.IsUnchanged(Name, promoted));
    }

    [Fact]
    public async Task A_write_through_a_memory_mapping_counts_as_a_change()
    {
        await BeginAsync();
        using var file = MemoryMappedFile.CreateFromFile(Path.Combine(_owner.PathOf(Name), "text"));
        using var view = file.CreateViewAccessor();
        view.Write(0, (byte)'a');
        var snapshot = _owner.Snapshots.NewName([Name]);
        _owner.Snapshots.Take(Name, _owner.PathOf(Name), snapshot);
        Assert.True(_owner.IsUnchanged(Name, snapshot));

        view.Write(0, (byte)'b');

        Assert.False(_owner.IsUnchanged(Name, snapshot));
    }

    [Fact]
    public async Task The_file_of_the_pool_goes_with_its_last_content()
    {
        await BeginAsync();
        _owner.Use(Name, "plain", inPool: false);
        _owner.Pool.TendFile();
        Assert.True(_owner.Pool.Exists);

        _owner.Snapshots.DeleteAll(Name);
        _owner.Pool.TendFile();
        Assert.True(_owner.Pool.Exists);

        foreach (var replaced in _owner.ReplacedFiles.List())
            _owner.ReplacedFiles.Delete(replaced.Id);
        _owner.Pool.TendFile();

        Assert.False(_owner.Pool.Exists);
        Assert.Equal("first", Read(_owner.PathOf(Name)));
    }

    private static string Read(string directory) => File.ReadAllText(Path.Combine(directory, "text"));

    private VolumeStore Store(string name) => new(_directory.CreateSubdirectory(name).FullName, 256 << 20);

    private async Task<string> BeginAsync()
    {
        Assert.SkipUnless(
            Environment.IsPrivilegedProcess && _owner.Pool.FindObstacle() is null, "needs root and btrfs");
        _owner.Ensure(Name, new VolumeMount(Name, "/data"), null, "/data");
        _owner.Use(Name, "first", inPool: true);
        _owner.Leave("first");
        var (snapshot, stream) = await WriteAsync("first", null);
        await ReceiveAsync(snapshot, stream);
        Commit(snapshot);
        return snapshot;
    }

    private void Commit(string snapshot) =>
        _standby.Copies.Commit(new Dictionary<string, GoodCopy> { [Name] = new(7, snapshot, 1) });

    private Task ReceiveAsync(string snapshot, ReadOnlyMemory<byte> stream) =>
        _standby.Snapshots.ReceiveAsync(Name, snapshot, new[] { stream }.ToAsyncEnumerable(), Stop);

    private async Task<(string Snapshot, byte[] Stream)> WriteAsync(string text, string? parent)
    {
        await File.WriteAllTextAsync(Path.Combine(_owner.PathOf(Name), "text"), text, Stop);
        var snapshot = _owner.Snapshots.NewName([Name]);
        using var stream = new MemoryStream();
        _owner.Snapshots.Take(Name, _owner.PathOf(Name), snapshot);
        await _owner.Snapshots.SendAsync(
            Name, snapshot, parent, SendFormat.Plain, sent => sent.CopyToAsync(stream, Stop), Stop);
        return (snapshot, stream.ToArray());
    }
}
