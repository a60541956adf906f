namespace Orchestrator.Model.History;

/// <summary>Keeps the newest lines of a search, within a number and a size. Each source adds its lines from new to
/// old, so that lines with the same time keep their order.</summary>
public sealed class NewestLines(int limit)
{
    public const int Usual = 1000, Most = 10_000;
    private const int BytesMost = 3 << 20;

    private readonly PriorityQueue<(LogLine Line, int Repetition), (long TimeNs, long Order)> _lines = new();
    private readonly HashSet<(LogLine Line, int Repetition)> _ofParts = [];
    private long _order;
    private int _bytes;

    /// <summary>Lines up to this time have no place any more. It is 0 until a limit is reached.</summary>
    public long FloorNs { get; private set; }

    public void Add(LogLine line) => Add(line, repetition: 0);

    /// <summary>If the part is cut off, so is the whole result, because it would have a gap that nobody sees. Lines
    /// that another part has brought are left out, because a drain copies logs to a second node.</summary>
    public void Add(FoundLines part)
    {
        var counts = new Dictionary<LogLine, int>();
        foreach (var line in part.Lines.Reverse())
            if ((counts[line] = counts.GetValueOrDefault(line) + 1) is var count && _ofParts.Add((line, count)))
                Add(line, count);
        if (part is { HasOlder: true, Lines: [var first, ..] })
            FloorNs = Math.Max(FloorNs, first.TimeNs);
    }

    public FoundLines ToMessage() => new()
    {
        HasOlder = FloorNs > 0,
        Lines =
        {
            _lines.UnorderedItems.OrderBy(l => l.Priority).Select(l => l.Element.Line).Where(l => l.TimeNs >= FloorNs),
        },
    };

    private void Add(LogLine line, int repetition)
    {
        _lines.Enqueue((line, repetition), (line.TimeNs, --_order));
        for (_bytes += line.CalculateSize(); _lines.Count > limit || _bytes > BytesMost;)
        {
            var oldest = _lines.Dequeue();
            if (oldest.Repetition > 0)
                _ofParts.Remove(oldest);
            (_bytes, FloorNs) = (_bytes - oldest.Line.CalculateSize(), Math.Max(FloorNs, oldest.Line.TimeNs));
        }
    }
}
