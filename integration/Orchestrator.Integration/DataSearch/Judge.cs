namespace Orchestrator.Integration.DataSearch;

/// <summary>Decides whether the writers have found all acknowledged records, and whether two ran at once.</summary>
internal sealed class Judge
{
    public const long MaxLossMs = 20_000;

    private readonly List<Entry> _owed = [];
    private readonly Dictionary<string, long> _startMs = [];
    private readonly Dictionary<DataKind, Entry> _newest = [];

    /// <summary>Takes the next entries of the journal. Returns the first broken law, or null.</summary>
    public string? Check(IEnumerable<Entry> entries, Excuses excuses) => entries
        .Select(entry => entry.IsStart ? Start(entry, excuses) : Acknowledge(entry))
        .FirstOrDefault(broken => broken is not null);

    /// <summary>Compares the records on a node with the acknowledged ones. An excused loss is forgotten.</summary>
    public string? CheckFiles(DataKind data, string node, IReadOnlyList<string> records, Excuses excuses)
    {
        var found = records.ToHashSet(StringComparer.Ordinal);
        bool IsMissing(Entry ack) => ack.Data == data && !found.Contains(ack.Records[0]);
        var lost = _owed.FindAll(ack => IsMissing(ack) && !excuses.IsConfirmed(ack, _startMs[ack.Run]));
        _owed.RemoveAll(IsMissing);
        if (lost.Count == 0 || WhyNotAllowed(lost, node, excuses) is not { } reason)
            return null;
        return $"{data} on {node} has {records.Count} records and lacks {lost.Count} acknowledged ones, up to "
            + $"{lost[^1].Records[0]} of {lost[^1].Node}: {reason}";
    }

    private string? Start(Entry start, Excuses excuses)
    {
        (_startMs[start.Run], _newest[start.Data]) = (start.AtMs, start);
        return CheckFiles(start.Data, start.Node, start.Records, excuses);
    }

    private string? Acknowledge(Entry ack)
    {
        _owed.Add(ack);
        var newest = _newest[ack.Data];
        return newest.Run == ack.Run ? null
            : $"{ack.Data} has two writers: {ack.Run} on {ack.Node} wrote after {newest.Run} began on {newest.Node}";
    }

    private static string? WhyNotAllowed(List<Entry> lost, string node, Excuses excuses)
    {
        var writer = lost[^1].Node;
        if (writer == node && excuses.IsRolledBack(node))
            return "it has started with an older disk";
        if (lost[0].Data != DataKind.Automatic)
            return "nobody has confirmed that";
        if (!excuses.HasFailed(writer))
            return "that node had not failed";
        // The time between two writers does not count, because nothing was written in it.
        var writtenMs = lost.GroupBy(ack => ack.Run).Sum(run => run.Last().AtMs - run.First().AtMs);
        return writtenMs > MaxLossMs ? $"the writes of {writtenMs} ms are more than max_loss" : null;
    }
}
