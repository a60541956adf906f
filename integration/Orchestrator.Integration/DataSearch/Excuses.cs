using System.Collections.Concurrent;

namespace Orchestrator.Integration.DataSearch;

/// <summary>Collects the reasons for which records may be lost in one step.</summary>
internal sealed class Excuses
{
    private readonly ConcurrentBag<string?> _failed = [];
    private readonly ConcurrentBag<string> _rolledBack = [];
    private readonly ConcurrentBag<(DataKind Data, long SinceMs, long UntilMs)> _confirmed = [];
    private readonly ConcurrentBag<DataKind> _abandoned = [];

    /// <summary>Notes a real failure of a worker. Null stands for one that concerns all workers.</summary>
    public void Fail(string? node) => _failed.Add(node);

    public void RollBack(string node) => _rolledBack.Add(node);

    /// <summary>Notes that a person accepts the loss of the records since a time. That does not hold for writers that
    /// start after <paramref name="untilMs"/>.</summary>
    public void Confirm(DataKind data, long sinceMs = 0, long untilMs = long.MaxValue) =>
        _confirmed.Add((data, sinceMs, untilMs));

    /// <summary>Notes that a person has knowingly given up a copy that may be the last. The service must still not
    /// start without its records by itself.</summary>
    public void Abandon(DataKind data) => _abandoned.Add(data);

    public bool IsAbandoned(DataKind data) => _abandoned.Contains(data);

    public bool HasFailed(string node) => _failed.Contains(node) || _failed.Contains(null);

    public bool IsRolledBack(string node) => _rolledBack.Contains(node);

    public bool IsConfirmed(Entry ack, long startMs) =>
        _confirmed.Any(each => each.Data == ack.Data && ack.AtMs >= each.SinceMs && startMs <= each.UntilMs);
}
