using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Control.History;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.History;

public sealed class HistoryStoreTests : IDisposable
{
    private const long StartMs = 1_800_000_000_000, StepMs = 15_000, DayMs = 86_400_000;
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-history-").FullName;

    private string DatabasePath => Path.Combine(_directory, "history.db");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_coarse_step_keeps_the_peak_and_the_restarts_also_of_a_lost_node_for_two_weeks()
    {
        await using (var first = Open())
            for (var i = 0; i < 80; i++)
                await first.StoreAsync(Batch(StartMs + i * StepMs, i == 33 ? 81 : 1));
        await using var store = Open();
        async Task PassAsync(int fromDay, int toDay)
        {
            for (var day = fromDay; day <= toDay; day++)
                await store.StoreAsync(Batch(StartMs + day * DayMs, 1, "node:other"));
        }

        await PassAsync(1, 14);

        var point = Assert.Single(await ReadAsync(store, 1_200_000));
        Assert.Equal((2f, 81f, 80f), (point.Values[0], point.Peaks[0], point.Values[(int)Metric.Restarts]));
        Assert.Empty(await ReadAsync(store, StepMs));
        await PassAsync(15, 17);
        Assert.Empty(await ReadAsync(store, 1_200_000));
    }

    [Fact]
    public async Task Events_are_listed_only_for_the_asked_stacks_and_kinds()
    {
        await using var store = Open();
        ClusterEvent[] events =
        [
            new() { Stack = "shop", Kind = EventKind.Crash }, new() { Stack = "shop" },
            new() { Stack = "hop", Kind = EventKind.Crash }, new() { Kind = EventKind.Crash },
        ];
        await store.StoreAsync(new() { Events = { events } });

        var found = await store.ListAsync(new() { Stacks = { "shop" }, Kinds = { EventKind.Crash }, Limit = 9 });

        Assert.Equal([events[0]], found.Events);
    }

    [Fact]
    public async Task The_history_goes_on_whichever_page_is_damaged()
    {
        await using (var first = Open())
            await first.StoreAsync(Batch(StartMs, 1));
        var whole = File.ReadAllBytes(DatabasePath);

        for (var at = 0; at < whole.Length; at += 4096)
        {
            var bytes = whole.ToArray();
            new Random(at).NextBytes(bytes.AsSpan(at, 4096));
            File.WriteAllBytes(DatabasePath, bytes);
            await using var store = Open();
            await store.StoreAsync(Batch(StartMs + StepMs, 2));

            Assert.Equal("", (await store.StoreAsync(Batch(StartMs + 2 * StepMs, 3))).Problem);
            Assert.Equal(3, (await ReadAsync(store, StepMs))[^1].Values[0]);
        }
        Assert.True(File.Exists($"{DatabasePath}.damaged"));
    }

    [Fact]
    public async Task The_last_room_of_a_disk_is_left_to_the_cluster()
    {
        using var disk = SmallDisk.Mount();
        await using var store = new HistoryStore(disk.Path, NullLogger.Instance);

        Assert.Contains("less than 512 MiB free", (await store.StoreAsync(Batch(StartMs, 1))).Problem);
        Assert.Empty(await ReadAsync(store, StepMs));
    }

    private HistoryStore Open() => new(_directory, NullLogger.Instance);

    private static HistoryBatch Batch(long atMs, float cpu, string subject = "node:a") =>
        new() { AtMs = atMs, Usage = { new Usage { Subject = subject, Values = { cpu, new float[10], 1 } } } };

    private static async Task<IReadOnlyList<MetricPoint>> ReadAsync(HistoryStore store, long stepMs) =>
        (await store.ReadAsync(
            new() { Subject = "node:a", SinceMs = StartMs, UntilMs = StartMs + 100 * StepMs, StepMs = stepMs })).Points;
}
