using Orchestrator.Model;

namespace Orchestrator.Control.History;

/// <summary>Stores and reads metrics. A coarse step is computed from the finer table when the next one begins, so a
/// restart loses nothing.</summary>
internal sealed class MetricTables(HistoryDatabase database)
{
    private static readonly HistoryTier s_finest = HistoryTier.All[0], s_coarsest = HistoryTier.All[^1];

    private readonly Dictionary<string, long> _ids = [];

    /// <summary>Completes the coarse steps that have ended, and removes old ones.</summary>
    /// <returns>True if a step of the coarsest tier has ended.</returns>
    public bool CloseSteps(long nowMs)
    {
        var lastMs = FindLastMs(nowMs) ?? nowMs;
        var ended = HistoryTier.All.Skip(1).Where(t => t.BeginningOf(lastMs) != t.BeginningOf(nowMs)).ToList();
        foreach (var tier in ended)
        {
            // The age counts from the last step, so that a long pause leaves the time before it readable.
            Remove(tier.Finer!, lastMs);
            if (tier == s_coarsest)
                RemoveOldest(lastMs);
            Summarize(tier, tier.BeginningOf(lastMs));
        }
        return ended.Contains(s_coarsest);
    }

    public void Add(HistoryBatch batch)
    {
        foreach (var (id, values) in batch.Usage.Select(u => (Id: IdOf(u.Subject, batch.AtMs), u.Values))
            .OrderBy(u => u.Id))
            Put(s_finest, s_finest.KeyOf(batch.AtMs, id), PackedPoints.Pack(values, values));
    }

    public List<MetricPoint> Read(ReadMetricsRequest request) =>
        database.Get("SELECT id FROM subjects WHERE name = ?1", request.Subject) is not long id ? [] : Read(
            HistoryTier.All.First(tier => tier.StepMs == request.StepMs), id, request.SinceMs, request.UntilMs,
            FindLastMs(request.UntilMs) ?? 0);

    private List<MetricPoint> Read(HistoryTier tier, long id, long sinceMs, long untilMs, long lastMs)
    {
        List<MetricPoint> points = [];
        for (var at = tier.BeginningOf(sinceMs); at <= untilMs; at += tier.StepMs)
            if (database.Get($"SELECT point FROM {tier.Table} WHERE key = ?1", tier.KeyOf(at, id)) is byte[] bytes)
                points.Add(PackedPoints.Unpack(bytes, at));
            else if (at == tier.BeginningOf(lastMs) && tier.Finer is { } finer
                && Read(finer, id, at, lastMs, lastMs) is [_, ..] open)
                points.Add(PackedPoints.Merge(open, at));
        return points;
    }

    private void Summarize(HistoryTier tier, long atMs)
    {
        var finer = tier.Finer!;
        var rows = database.List(
            $"SELECT key, point FROM {finer.Table} WHERE key >= ?1 AND key < ?2", finer.KeyOf(atMs),
            finer.KeyOf(atMs + tier.StepMs));
        foreach (var subject in rows.GroupBy(row => row.Number & uint.MaxValue).OrderBy(subject => subject.Key))
        {
            var point = PackedPoints.Merge([.. subject.Select(row => PackedPoints.Unpack(row.Bytes, atMs))], atMs);
            Put(tier, tier.KeyOf(atMs, subject.Key), PackedPoints.Pack(point.Values, point.Peaks));
        }
    }

    private void Put(HistoryTier tier, long key, byte[] point) =>
        database.Run($"INSERT OR REPLACE INTO {tier.Table} VALUES (?1, ?2)", key, point);

    private void Remove(HistoryTier tier, long nowMs) =>
        database.Run($"DELETE FROM {tier.Table} WHERE key < ?1", tier.KeyOf(OldestOf(tier, nowMs)));

    // Each subject that is still measured gets a new time when its id is looked up again.
    private void RemoveOldest(long nowMs)
    {
        Remove(s_coarsest, nowMs);
        database.Run("DELETE FROM subjects WHERE seen < ?1", OldestOf(s_coarsest, nowMs));
        _ids.Clear();
    }

    private long IdOf(string subject, long nowMs) => _ids.TryGetValue(subject, out var id) ? id : _ids[subject] =
        (long)(database.Get("UPDATE subjects SET seen = ?2 WHERE name = ?1 RETURNING id", subject, nowMs)
            ?? database.Get("INSERT INTO subjects (name, seen) VALUES (?1, ?2) RETURNING id", subject, nowMs)!);

    private long? FindLastMs(long nowMs) =>
        database.Get($"SELECT max(key) FROM {s_finest.Table} WHERE key <= ?1", s_finest.KeyOf(nowMs, uint.MaxValue))
            is long key ? (key >> 32) * s_finest.StepMs : null;

    private static long OldestOf(HistoryTier tier, long nowMs) => nowMs - (long)tier.Kept.TotalMilliseconds;
}
