using Orchestrator.Engine;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Volumes;
using Orchestrator.Tests.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

/// <summary>Files that the cluster replaces stay for a day, and go only if the leader allows it.</summary>
[AfterGate]
public sealed class ReplacedStoreTests : IDisposable
{
    private const long DayMs = 86_400_000, Mebibyte = 1 << 20;

    private readonly SmallDisk _disk = SmallDisk.Mount();
    private readonly VolumeStore _volumes;

    public ReplacedStoreTests() => _volumes = new VolumeStore(_disk.Path);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private ReplacedStore Replaced => _volumes.ReplacedFiles;

    public void Dispose() => _disk.Dispose();

    [Fact]
    public async Task A_restore_keeps_the_former_files_with_their_identity_also_across_a_restart()
    {
        Create("data", "old");
        _volumes.Stamp("data", "", new DataStamp("id", 3, ["mark"]));
        await ArriveAsync("data", "new");

        _volumes.Settle("data", "restore");
        _volumes.Settle("data", "restore");
        await new VolumeStore(_disk.Path).RemoveLeftoversAsync();

        var record = Assert.Single(Replaced.List());
        Assert.Equal(("data", 3UL, "old"), (record.Volume, record.Stamp?.Generation, Read(Replaced.PathOf(record.Id))));
        Assert.Equal(("new", ("restore", null)), (Read(_volumes.PathOf("data")), _volumes.Identify("data")));
    }

    [Fact]
    public void A_move_keeps_the_files_and_a_removal_does_not()
    {
        Create("moved", "old");
        Create("removed", "old");

        _volumes.SetAside("moved", "a move");
        _volumes.SetAside("missing", "a move");
        _volumes.Remove("removed");

        Assert.Empty(_volumes.Names);
        Assert.Equal("old", Read(Replaced.PathOf(Assert.Single(Replaced.List()).Id)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_former_files_of_a_path_are_kept_also_from_another_disk(bool isSameDisk)
    {
        using var other = SmallDisk.Mount();
        var path = Directory.CreateDirectory(Path.Combine(isSameDisk ? _disk.Path : other.Path, ".user")).FullName;
        Write(path, "old");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        var mode = File.GetUnixFileMode(path);
        await ArriveAsync(path, "new");

        _volumes.Settle(path, "restore");

        var kept = Replaced.PathOf(Assert.Single(Replaced.List(), record => record.Volume == path).Id);
        Assert.Equal(("old", mode, "new"), (Read(kept), File.GetUnixFileMode(kept), Read(path)));
        Assert.Single(Directory.GetFileSystemEntries(path));
    }

    [Fact]
    public void Files_go_after_a_day_and_only_with_the_leave_of_the_leader()
    {
        var (allowed, last) = (SetAside("allowed"), SetAside("last"));
        Replaced.Deletable = [allowed];

        _volumes.Clock.Set(_volumes.Clock.NowMs + DayMs - 600_000);
        Replaced.Expire();
        Assert.Equal([allowed, last], Ids());

        _volumes.Clock.Set(_volumes.Clock.NowMs + 600_000);
        Replaced.Expire();
        Assert.Equal([last], Ids());
    }

    [Fact]
    public void A_short_disk_takes_the_oldest_files_that_may_go_and_no_more_than_it_needs()
    {
        var (last, older, newer) = (SetAside("last", 8), SetAside("older", 8), SetAside("newer", 8));
        _disk.Fill(".filler");
        Replaced.Expire();
        Assert.Equal(3, Ids().Count);

        Replaced.Deletable = [older, newer];
        Replaced.Expire();

        Assert.Equal([last, newer], Ids());
    }

    [Fact]
    public void Files_make_room_for_a_copy_only_if_it_then_fits()
    {
        var (older, newer) = (SetAside("older", 10), SetAside("newer", 10));
        Replaced.Deletable = [older, newer];

        Replaced.MakeRoom(100 * Mebibyte);
        Assert.Equal([older, newer], Ids());

        Replaced.MakeRoom(22 * Mebibyte);
        Assert.Equal([newer], Ids());
    }

    [Fact]
    public async Task Files_are_not_deleted_while_they_are_read()
    {
        var id = SetAside("data");

        Assert.False(await Replaced.ReadAsync(id, _ => Task.FromResult(Replaced.Delete(id))));

        Assert.True(Replaced.Delete(id));
        Assert.Empty(Directory.GetDirectories(_disk.Path));
    }

    [Fact]
    public void Files_are_kept_on_a_disk_that_has_no_room_for_their_record()
    {
        Create("data", "old");
        _disk.Fill(".filler");

        _volumes.SetAside("data", "a move");

        Assert.Equal("old", Read(Replaced.PathOf(Assert.Single(Replaced.List()).Id)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("/../data/../")]
    [InlineData("0123456789AB")]
    public void An_odd_id_is_refused(string id)
    {
        Assert.Throws<ContainerException>(() => Replaced.Delete(id));
        Assert.Throws<ContainerException>(() => Replaced.PathOf(id));
    }

    [Fact]
    public void A_conversion_and_a_retirement_keep_the_files()
    {
        using var pool = new PoolDisk();
        var volumes = pool.Volumes;
        Write(volumes.Ensure("data", new VolumeMount("data", "/data"), null, "/data"), "before the pool");
        volumes.CreatePooled("data");
        var promoted = volumes.Snap("data");
        Write(volumes.PathOf("data"), "never sent");

        volumes.Retire("data", "", promoted);

        Assert.Equal(["before the pool", "never sent"], Contents(volumes));
        Assert.Empty(volumes.Names);
    }

    [Fact]
    public void Files_in_the_pool_go_when_a_copy_waits_for_room_and_leave_no_subvolume()
    {
        using var pool = new PoolDisk();
        var (volumes, replaced) = (pool.Volumes, pool.Volumes.ReplacedFiles);
        volumes.CreatePooled("data");
        Write(volumes.PathOf("data"), "of the snapshot");
        var snapshot = volumes.Snap("data");
        volumes.Remove("data");
        volumes.SetAsideSnapshot("data", snapshot, "a copy");
        replaced.Expire(poolWantsRoom: true);
        replaced.Deletable = [replaced.List()[0].Id];
        replaced.Expire();
        Assert.Equal(["of the snapshot"], Contents(volumes));

        replaced.Expire(poolWantsRoom: true);

        Assert.Empty(replaced.List());
        Assert.Empty(Directory.GetDirectories(volumes.Pool.LiveDirectory));
    }

    [Fact]
    public void Files_in_a_pool_that_is_not_mounted_are_kept_too()
    {
        using var pool = new PoolDisk();
        pool.Volumes.CreatePooled("data");
        Write(pool.Volumes.PathOf("data"), "old");
        pool.Volumes.Pool.Close();

        pool.Volumes.SetAside("data", "a move");

        pool.Volumes.Pool.Open();
        Assert.Equal(["old"], Contents(pool.Volumes));
    }

    [Fact]
    public async Task A_restore_is_refused_if_the_files_of_another_disk_cannot_be_kept()
    {
        using var media = SmallDisk.Mount();
        media.Fill("film");

        var refusal = await Assert.ThrowsAsync<ContainerException>(
            () => _volumes.TakeAsync(media.Path, "restore", _ => Task.FromResult(0)));

        Assert.Contains("cannot be kept", refusal.Message);
    }

    [Fact]
    public async Task Files_stay_on_their_disk_if_the_room_for_their_copy_is_gone_after_the_check()
    {
        using var media = SmallDisk.Mount();
        await _volumes.TakeAsync(media.Path, "restore", _ => Task.FromResult(0));
        await File.WriteAllBytesAsync(Path.Combine(media.Path, "film"), new byte[38 * Mebibyte], Stop);

        _volumes.Settle(media.Path, "restore");

        Assert.True(File.Exists(Path.Combine(media.Path, ".orc-arrival.restore.old/film")));
    }

    [Fact]
    public void A_disk_without_inodes_counts_as_full()
    {
        Replaced.Deletable = [SetAside("old")];
        _disk.UseUpInodes();

        Replaced.Expire();

        Assert.Empty(Ids());
        Assert.InRange(ImageCleaner.FullnessOf(_disk.Path), ImageCleaner.BeginsAt, 1);
    }

    private static IEnumerable<string> Contents(VolumeStore volumes) => volumes.ReplacedFiles.List()
        .Select(record => Read(volumes.ReplacedFiles.PathOf(record.Id))).Order(StringComparer.Ordinal);

    private static string Read(string directory) => File.ReadAllText(Path.Combine(directory, "file"));

    private static void Write(string directory, string text) =>
        File.WriteAllText(Path.Combine(directory, "file"), text);

    private List<string> Ids() => [.. Replaced.List().Select(record => record.Id)];

    private void Create(string name, string text) =>
        Write(_volumes.Ensure(name, new VolumeMount(name, "/data"), null, "/data"), text);

    private string SetAside(string name, int mebibytes = 0)
    {
        Create(name, "old");
        _volumes.WriteRandom(name, "large", mebibytes);
        _volumes.Clock.Set(_volumes.Clock.NowMs + 1000);
        _volumes.SetAside(name, "a move");
        return Replaced.List()[^1].Id;
    }

    private async Task ArriveAsync(string name, string text)
    {
        Create("source", text);
        using var tar = new MemoryStream();
        await VolumeStore.PackDirectoryAsync(_volumes.PathOf("source"), tar, Stop);
        tar.Position = 0;
        await _volumes.TakeAsync(name, "restore", tar, Stop);
    }
}
