namespace Orchestrator.Model.History;

/// <summary>Keeps the newest lines of a search, within a number and a size. Each source adds its lines from new to
/// old, so that lines with the same time keep their order.</summary>
public sealed class NewestLines(int limit)
{
    public const int Usual = 1000, Most = 10_000;
    private const int BytesMost = 3 << 20;

    private readonly PriorityQueue<LogLine, (long TimeNs, long Order)> _lines = new();
    private long _order;
    private int _bytes;

    /// <summary>Lines up to this time have no place any more. It is 0 until a limit is reached.</summary>
    public long FloorNs { get; private set; }

    public void Add(LogLine line)
    {
        _lines.Enqueue(line, (line.TimeNs, --_order));
        for (_bytes += line.CalculateSize(); _lines.Count > limit || _bytes > BytesMost;)
        {
            var oldest = _lines.Dequeue();
            (_bytes, FloorNs) = (_bytes - oldest.CalculateSize(), Math.Max(FloorNs, oldest.TimeNs));
        }
    }

    /// <summary>If the part is cut off, so is the whole result, because it would have a gap that nobody sees.</summary>
    public void Add(FoundLines part)
    {
        foreach (var line in part.Lines.Reverse())
            Add(line);
        if (part is { HasOlder: true, Lines: [var first, ..] })
            FloorNs = Math.Max(FloorNs, first.TimeNs);
    }

    public FoundLines ToMessage() => new()
    {
        HasOlder = FloorNs > 0,
        Lines =
        {
            _lines.UnorderedItems.OrderBy(l => l.Priority).Select(l => l.Element).Where(l => l.TimeNs >= FloorNs),
        },
    };
}
