using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.RaftLog;
using Orchestrator.Testing;
using Xunit;

namespace Orchestrator.Tests.Control.Store.RaftLog;

[AfterGate]
public sealed class EntryLogTests : IAsyncDisposable
{
    private readonly LogOnDisk _disk = new LogOnDisk();

    [Fact]
    public async Task An_entry_changes_only_its_data_page_until_the_next_checkpoint()
    {
        await WriteTailAsync();
        using var files = _disk.Log.OpenFiles();
        Assert.Equal((0, 1), files.ReadCheckpoint());
        Assert.False(files.Holds(2));
        Assert.Equal(3, DataCheck.LastIndex(_disk.Root));

        await _disk.ApplyAsync(2);
        _disk.Time.Advance(EntryLog.CheckpointDelay);

        await Wait.UntilAsync(() => files.ReadCheckpoint() == (2, 3));
        await using var restarted = _disk.Crash();
        await restarted.Durable.InitializeAsync(TestContext.Current.CancellationToken);
        Assert.Equal([1, 2], restarted.Applied);
    }

    [Fact]
    public async Task Each_damaged_byte_of_an_acknowledged_tail_is_found_or_harmless()
    {
        await WriteTailAsync();
        var refused = 0;
        for (var at = PlaceOf(1).End; at < PlaceOf(3).End; at += 3)
        {
            await using var restarted = _disk.Crash();
            Overwrite(restarted, at);
            if (Record.Exception(() => Assert.Equal([1, 2, 3], Payloads(restarted))) is not { } error)
                continue;
            Assert.Contains("wal/data/0", Assert.IsType<DamagedDataException>(error).Message, StringComparison.Ordinal);
            refused++;
        }
        Assert.True(refused > 20, $"{refused} were refused");
    }

    [Fact]
    public async Task Entries_after_a_torn_one_do_not_come_back()
    {
        await _disk.AcceptAsync(1, 1, [[1]]);
        var witness = File.ReadAllBytes(_disk.PathOf("witness"));
        await _disk.AcceptAsync(2, 1, [[2], [3]]);
        await using var torn = _disk.Crash();
        File.WriteAllBytes(torn.PathOf("witness"), witness);
        Overwrite(torn, PlaceOf(2).Offset);

        Assert.Equal([1], Payloads(torn));
        await torn.AcceptAsync(2, 2, [[9]]);

        await using var restarted = torn.Crash();
        Assert.Equal([1, 9], Payloads(restarted));
    }

    [Fact]
    public async Task The_tail_survives_a_power_failure_that_leaves_an_old_witness()
    {
        await _disk.AcceptAsync(1, 1, [[1]]);
        var witness = File.ReadAllBytes(_disk.PathOf("witness"));
        await _disk.AcceptAsync(2, 1, [[2], [3]]);

        await using var restarted = _disk.Crash();
        File.WriteAllBytes(restarted.PathOf("witness"), witness);

        Assert.Equal([1, 2, 3], Payloads(restarted));
    }

    [Fact]
    public async Task A_failed_write_is_neither_acknowledged_nor_committed()
    {
        await _disk.AcceptAsync(1, 1, [new byte[3 << 20]]);
        Directory.CreateDirectory(_disk.PathOf("wal/data/1"));
        var waiting = _disk.Log.WaitForApplyAsync(2, TestContext.Current.CancellationToken).AsTask();

        await Assert.ThrowsAnyAsync<IOException>(() => _disk.AcceptAsync(2, 1, [new byte[2 << 20]]));

        await Assert.ThrowsAnyAsync<IOException>(() => waiting);
        await Assert.ThrowsAnyAsync<IOException>(() => _disk.ApplyAsync(2));
        await _disk.CloseAsync();
        Assert.Equal((1, 0), (_disk.Log.Last, _disk.Log.Committed));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_start_writes_the_tail_again_unless_its_flush_has_succeeded(bool wasFlushed)
    {
        await _disk.AcceptAsync(1, 1, [[1]]);
        var witness = File.ReadAllBytes(_disk.PathOf("witness"));
        await _disk.AcceptAsync(2, 1, [[2], [3]]);
        await using var restarted = _disk.Crash();
        if (!wasFlushed)
            File.WriteAllBytes(restarted.PathOf("witness"), witness);
        var page = restarted.PathOf("wal/data/0");
        File.SetLastWriteTimeUtc(page, DateTime.UnixEpoch);

        DataCheck.Run(restarted.Root, null, restarted.PathOf("members"), NullLogger.Instance).Dispose();

        Assert.Equal(wasFlushed, File.GetLastWriteTimeUtc(page) == DateTime.UnixEpoch);
        Assert.Equal([1, 2, 3], Payloads(restarted));
    }

    [Fact]
    public async Task A_full_disk_only_delays_the_checkpoint()
    {
        using var small = SmallDisk.Mount();
        await using var disk = new LogOnDisk(Path.Combine(small.Path, "store"));
        await disk.AcceptAsync(1, 1, [[1]]);
        await disk.AcceptAsync(2, 1, [.. Enumerable.Repeat(new byte[1], 99)]);
        using var files = disk.Log.OpenFiles();
        small.Fill("fill");

        await disk.Log.CheckpointAsync();
        await disk.ApplyAsync(100);

        Assert.Equal((0, 1), files.ReadCheckpoint());
        await using var restarted = disk.Crash();
        Assert.Equal(100, restarted.Read().Count);

        File.Delete(Path.Combine(small.Path, "fill"));
        await disk.Log.CheckpointAsync();
        Assert.Equal((100, 100), files.ReadCheckpoint());
    }

    [Fact]
    public async Task Pages_before_a_snapshot_are_deleted()
    {
        await _disk.AcceptAsync(1, 1, [.. Enumerable.Repeat(new byte[50_000], 100)]);
        await _disk.ApplyAsync(100);
        await _disk.WriteSnapshotAsync(100, 1);

        _disk.Time.Advance(EntryLog.CheckpointDelay);
        await _disk.AcceptAsync(101, 1, [[7]]);

        Assert.False(File.Exists(_disk.PathOf("wal/data/0")) || File.Exists(_disk.PathOf("wal/metadata/0")));
        await using var restarted = _disk.Crash();
        Assert.Equal([7], Payloads(restarted));
    }

    public ValueTask DisposeAsync() => _disk.DisposeAsync();

    private static List<int> Payloads(LogOnDisk disk) => [.. disk.Read().Select(entry => (int)entry.Payload.Single())];

    private static void Overwrite(LogOnDisk disk, long at)
    {
        using var page = File.OpenHandle(disk.PathOf("wal/data/0"), access: FileAccess.Write);
        RandomAccess.Write(page, [(byte)0xff], at);
    }

    private EntryPlace PlaceOf(long index) => _disk.Log.Range(index, 1)![0].Place!;

    private async Task WriteTailAsync()
    {
        await _disk.AcceptAsync(1, 1, [[1]]);
        await _disk.AcceptAsync(2, 1, [[2], [3]]);
    }
}
