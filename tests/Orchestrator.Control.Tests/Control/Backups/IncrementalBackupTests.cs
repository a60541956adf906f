using Google.Protobuf;
using Orchestrator.Control.Backups;
using Orchestrator.Model;
using Orchestrator.Tests.Control.S3;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

/// <summary>Uses the real restic. Each call of it takes half a second, so most cases are not in the gate.</summary>
[AfterGate]
public sealed class IncrementalBackupTests : IDisposable
{
    private static readonly byte[] s_small = VolumeBackupFileTests.Noise(100_000);

    private readonly DirectoryInfo _directory;
    private readonly Cluster _cluster = new Cluster { Id = "1a2b3c4d" };
    private readonly VolumeSchedule _schedule = new VolumeSchedule { Volume = "data", Node = "w1", Incremental = true };
    private BackupSecrets _secrets = new BackupSecrets("correct horse", S3TestServer.AccessKey, S3TestServer.SecretKey);
    private bool _resticWrites;

    public IncrementalBackupTests()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/restic"), "needs restic");
        _directory = Directory.CreateTempSubdirectory("orc-restic-");
        _schedule.Record = new BackupRecord { Plan = new BackupPlan { Place = _directory.FullName, Keep = 1 } };
    }

    private static CancellationToken Deadline => ServerGroup.Deadline;

    private BackupPlan Plan => _schedule.Record.Plan;

    private string Repository => Directory.GetDirectories(Path.Combine(Plan.Place, "restic")).Single();

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public Task A_second_backup_stores_only_the_change_and_outlives_the_first() => CheckSecondBackupAsync();

    [Fact, Slow(Part.Peers)]
    public async Task A_bucket_takes_incremental_backups()
    {
        await using var s3 = await S3TestServer.StartAsync();
        (Plan.Place, Plan.Endpoint) = ("s3://backups/a b/", s3.Url);
        await CheckSecondBackupAsync();

        _secrets = _secrets with { Password = "another horse" };
        await FailureAsync(ReadAsync(2));
        Assert.Single(await ListAsync(), name => name.EndsWith(".doubtful", StringComparison.Ordinal));
    }

    [Fact, Slow(Part.Peers)]
    public async Task The_leader_reads_small_files_from_a_bucket_and_notices_damage()
    {
        await using var s3 = await S3TestServer.StartAsync();
        (Plan.Place, Plan.Endpoint) = ("s3://backups/small", s3.Url);
        var tar = VolumeBackupFileTests.Noise(12 << 20);
        _resticWrites = true;
        await StoreAsync(1, tar);
        using var place = BackupPlaces.Open(Plan, _secrets);
        var (backup, earlier) = (new IncrementalBackup(place, Plan, _secrets, NameOf(2)), await PacksAsync(place));
        var marks = Enumerable.Range(0, tar.Length / 4096).Select(number => new TarMark { At = number * 4096 });
        VolumeData[] files = [new VolumeData { Tar = ByteString.CopyFrom(tar), Marks = { marks } }];
        await using (var writer = await backup.PrepareAsync(await ListAsync(), Deadline))
            await backup.PutAsync(writer!, files.ToAsyncEnumerable(), Deadline);

        await using (var opened = await backup.ReadAsync(Deadline))
            Assert.IsType<BucketTar>(opened);
        foreach (var day in new[] { 1, 2 })
            Assert.True((await ReadAsync(day)).AsSpan().SequenceEqual(tar));
        Assert.DoesNotContain(await place.ListAsync("restic/", Deadline), name => name.Contains("/locks/"));

        foreach (var pack in (await PacksAsync(place)).Except(earlier))
            await DamageIfLargeAsync(place, pack);
        Assert.Contains("is damaged", await FailureAsync(ReadAsync(2)));
        Assert.Single(await ListAsync(), name => name.EndsWith(".doubtful", StringComparison.Ordinal));
    }

    [Fact, Slow(Part.Peers)]
    public async Task A_broken_tar_leaves_no_snapshot_and_its_lock_blocks_nothing()
    {
        _resticWrites = true;
        await StoreAsync(1, s_small);
        var broken = VolumeBackupFileTests.FailAfter(VolumeBackupFileTests.Noise(40 << 20));
        await Assert.ThrowsAsync<TimeoutException>(() => StoreAsync(2, broken));
        Assert.Equal([NameOf(1)], await ListAsync());
        Assert.Equal((1, 1), (Files("snapshots").Length, Files("locks").Length));

        await StoreAsync(3, s_small);
        await PruneAsync(3);
        Assert.Equal((1, 0), (Files("snapshots").Length, Files("locks").Length));
        Assert.Equal(s_small, await ReadAsync(3));
    }

    [Fact, Slow(Part.Peers)]
    public async Task A_backup_that_restic_has_written_stays_readable_and_shares_its_pieces()
    {
        var tar = VolumeBackupFileTests.Noise(24 << 20);
        _resticWrites = true;
        await StoreAsync(1, tar);
        _resticWrites = false;

        Assert.InRange(await StoreAsync(2, tar), 1, 10_000);
        Assert.True((await ReadAsync(1)).AsSpan().SequenceEqual(tar));
        await PruneAsync(2);
        Assert.True((await ReadAsync(2)).AsSpan().SequenceEqual(tar));
    }

    [Fact, Slow(Part.Peers)]
    public async Task A_failed_backup_leaves_no_snapshot_and_no_lock()
    {
        var broken = VolumeBackupFileTests.FailAfter(VolumeBackupFileTests.Noise(40 << 20));
        await Assert.ThrowsAsync<TimeoutException>(() => StoreAsync(1, broken));

        Assert.Equal((0, 0, 0), ((await ListAsync()).Count, Files("snapshots").Length, Files("locks").Length));
    }

    [Fact, Slow(Part.Peers)]
    public async Task Restic_deletes_nothing_during_a_backup_which_fails_if_its_lock_is_removed()
    {
        using var place = BackupPlaces.Open(Plan, _secrets);
        var backup = new IncrementalBackup(place, Plan, _secrets, NameOf(1)) { IsOnlyServer = true };
        await using var writer = await backup.PrepareAsync([], Deadline);
        Assert.Contains("already locked", await FailureAsync(backup.DeleteUnusedAsync(Deadline)));

        Files("locks").Single().Delete();
        var tar = Pieces(new ReadOnlyMemory<byte>[] { s_small }.ToAsyncEnumerable());

        Assert.Contains("lock of the backup was removed", await FailureAsync(backup.PutAsync(writer!, tar, Deadline)));
        Assert.Empty(Files("snapshots"));
    }

    [Fact, Slow(Part.Peers)]
    public async Task A_full_place_gets_its_room_back_and_can_be_read()
    {
        using var disk = SmallDisk.Mount();
        Plan.Place = disk.Path;
        await StoreAsync(1, s_small);
        var full = await Assert.ThrowsAsync<IOException>(() => StoreAsync(2, VolumeBackupFileTests.Noise(90 << 20)));
        Assert.Contains("no space left", full.Message, StringComparison.OrdinalIgnoreCase);
        using var place = BackupPlaces.Open(Plan, _secrets);
        await new IncrementalBackup(place, Plan, _secrets, NameOf(2)).DeleteUnusedAsync(Deadline);
        Assert.InRange(Files("data").Sum(file => file.Length), 0, 1 << 20);

        disk.Fill("other");
        Assert.Equal([NameOf(1)], await ListAsync());
        Assert.Equal(s_small, await ReadAsync(1));
    }

    [Fact, Slow(Part.Peers)]
    public async Task Another_password_is_refused_but_each_node_has_its_own()
    {
        await StoreAsync(1, s_small);
        _secrets = _secrets with { Password = "another horse" };
        Assert.Contains("another password", await FailureAsync(StoreAsync(2, s_small)));
        Assert.Contains("another password", await FailureAsync(ReadAsync(1)));

        _schedule.Node = "w2";
        await StoreAsync(2, s_small);
        await PruneAsync(2);
        (_schedule.Node, _secrets) = ("w1", _secrets with { Password = "correct horse" });
        Assert.Equal(s_small, await ReadAsync(1));
    }

    [Fact, Slow(Part.Peers)]
    public async Task No_backup_builds_on_data_that_has_vanished()
    {
        await StoreAsync(1, s_small);
        Files("data").MaxBy(file => file.Length)!.Delete();
        await StoreAsync(2, s_small);
        Assert.Equal(s_small, await ReadAsync(2));
        Directory.Delete(Path.Combine(Plan.Place, "restic"), recursive: true);
        Assert.Contains("has vanished", await FailureAsync(StoreAsync(2, s_small)));
    }

    [Fact, Slow(Part.Peers)]
    public async Task After_a_failed_read_the_repository_stays_in_use_if_all_data_is_good()
    {
        await StoreAsync(1, s_small);
        var pack = Files("data").MaxBy(file => file.Length)!;
        var good = await File.ReadAllBytesAsync(pack.FullName, Deadline);
        pack.IsReadOnly = false;
        await File.WriteAllBytesAsync(pack.FullName, [.. new byte[100], .. good.AsSpan(100)], Deadline);
        await FailureAsync(ReadAsync(1));

        await File.WriteAllBytesAsync(pack.FullName, good, Deadline);
        await StoreAsync(2, s_small);
        Assert.Equal([NameOf(1), NameOf(2)], (await ListAsync()).Order());
    }

    [Fact, Slow(Part.Peers)]
    public async Task A_snapshot_without_its_file_displaces_nothing_and_goes_when_it_is_old()
    {
        Plan.Keep = 2;
        foreach (var day in new[] { 1, 2, 3 })
            await StoreAsync(day, s_small);
        File.Delete(Path.Combine(Plan.Place, NameOf(2)));
        await PruneAsync(3);
        Assert.Equal(3, Files("snapshots").Length);

        _schedule.Incremental = false;
        await File.WriteAllTextAsync(Path.Combine(Plan.Place, NameOf(4)), "a whole backup", Deadline);
        await PruneAsync(4);
        Assert.Single(Files("snapshots"));
        _schedule.Incremental = true;
        Assert.Equal(s_small, await ReadAsync(3));
    }

    [Fact]
    public async Task The_snapshot_of_an_earlier_month_stays()
    {
        Plan.KeepMonthly = 2;
        foreach (var day in new[] { 29, 30, 31, 32 })
            await StoreAsync(day, s_small);

        await PruneAsync(32);

        Assert.Equal([NameOf(30), NameOf(32)], (await ListAsync()).Order(StringComparer.Ordinal));
        Assert.Equal(2, Files("snapshots").Length);
        Assert.Equal(s_small, await ReadAsync(30));
    }

    private async Task CheckSecondBackupAsync()
    {
        var tar = VolumeBackupFileTests.Noise(24 << 20);
        Assert.InRange(await StoreAsync(1, tar), tar.Length, 2L * tar.Length);
        tar[^1]++;
        // A chunk of restic has at most 8 MiB.
        Assert.InRange(await StoreAsync(2, tar), 1, 9 << 20);
        await PruneAsync(2);
        Assert.Equal([NameOf(2)], await ListAsync());
        Assert.True((await ReadAsync(2)).AsSpan().SequenceEqual(tar));
    }

    private static async Task<string> FailureAsync(Task work) =>
        (await Assert.ThrowsAsync<IOException>(() => work)).Message;

    private static async Task<List<string>> PacksAsync(IBackupPlace place) =>
        [.. (await place.ListAsync("restic/", Deadline)).Where(name => name.Contains("/data/"))];

    private static async Task DamageIfLargeAsync(IBackupPlace place, string name)
    {
        using var content = new MemoryStream();
        await using (var file = await place.ReadAsync(name, Deadline))
            await file.CopyToAsync(content, Deadline);
        var bytes = content.ToArray();
        if (bytes.Length > 1 << 20)
            bytes[1 << 20] ^= 1;
        await place.PutAsync(name, new ReadOnlyMemory<byte>[] { bytes }.ToAsyncEnumerable(), () => 0, Deadline);
    }

    private static DateTimeOffset TimeOf(int day) => DateTimeOffset.UnixEpoch.AddDays(day);

    private string NameOf(int day) => BackupNames.OfVolume(_schedule, _cluster).Of(_cluster.Id, TimeOf(day));

    private FileInfo[] Files(string folder) =>
        new DirectoryInfo(Path.Combine(Repository, folder)).GetFiles("*", SearchOption.AllDirectories);

    private async Task PruneAsync(int day)
    {
        using var place = BackupPlaces.Open(Plan, _secrets);
        await new VolumeRetention(_cluster, _schedule, _secrets, TimeOf(day))
            .PruneAsync(place, "", isGood: true, Deadline);
    }

    private Task<long> StoreAsync(int day, ReadOnlyMemory<byte> tar) =>
        StoreAsync(day, new[] { tar }.ToAsyncEnumerable());

    private async Task<long> StoreAsync(int day, IAsyncEnumerable<ReadOnlyMemory<byte>> tar)
    {
        using var place = BackupPlaces.Open(Plan, _secrets);
        var backup = new IncrementalBackup(place, Plan, _secrets, NameOf(day));
        await using var writer = await backup.PrepareAsync(await ListAsync(), Deadline);
        return await (_resticWrites ? backup.PutAsync(tar, Deadline) : backup.PutAsync(writer!, Pieces(tar), Deadline));
    }

    private static IAsyncEnumerable<VolumeData> Pieces(IAsyncEnumerable<ReadOnlyMemory<byte>> tar) =>
        tar.Select(piece => new VolumeData { Tar = UnsafeByteOperations.UnsafeWrap(piece) });

    private async Task<IReadOnlyList<string>> ListAsync()
    {
        using var place = BackupPlaces.Open(Plan, _secrets);
        return await place.ListAsync("volume-", Deadline);
    }

    private async Task<byte[]> ReadAsync(int day)
    {
        using var place = BackupPlaces.Open(Plan, _secrets);
        await using var tar = await new IncrementalBackup(place, Plan, _secrets, NameOf(day)).ReadAsync(Deadline);
        using var read = new MemoryStream();
        await tar.CopyToAsync(read, Deadline);
        return read.ToArray();
    }
}
