using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Control.History;
using Orchestrator.Model;

namespace Orchestrator.Bench.History;

/// <summary>Measures the size of a full history in which every value changes all the time.</summary>
internal static class StorageBench
{
    private const long EndMs = 1_800_000_000_000;
    private static readonly (string Kind, int Count, Range Metrics)[] s_subjects =
        [("node", 50, 0..11), ("replica", 500, 0..6), ("service", 100, 0..11), ("route", 50, 7..11)];

    public static async Task RunAsync(DirectoryInfo directory)
    {
        await using var store = new HistoryStore(directory.FullName, NullLogger.Instance);
        var (random, coarsest) = (new Random(1), HistoryTier.All[^1]);
        var sinceMs = EndMs - (long)coarsest.Kept.TotalMilliseconds;
        // Two measurements fill a coarse step as much as all of them would.
        for (var at = sinceMs; at < EndMs; at += HistoryTier.For(EndMs - at).StepMs / 2)
            if (await store.StoreAsync(new() { AtMs = at, Usage = { Draw(random) } }) is { Problem: not "" } failed)
                throw new IOException(failed.Problem);
        var watch = Stopwatch.StartNew();
        var series = await store.ReadAsync(
            new() { Subject = "node:shop/web7", SinceMs = sinceMs, UntilMs = EndMs, StepMs = coarsest.StepMs });
        Console.WriteLine(
            $"15 days of 50 nodes and 500 replicas: {directory.GetFiles().Sum(file => file.Length) / 1e6:0} MB "
            + $"(goal 200); {series.Points.Count} steps of a node are read in {watch.ElapsedMilliseconds} ms");
    }

    private static IEnumerable<Usage> Draw(Random random) =>
        from subject in s_subjects
        from number in Enumerable.Range(0, subject.Count)
        let values = Enumerable.Range(0, subject.Metrics.End.Value)
            .Select(i => i < subject.Metrics.Start.Value ? 0 : random.NextSingle())
        select new Usage { Subject = $"{subject.Kind}:shop/web{number}", Values = { values } };
}
