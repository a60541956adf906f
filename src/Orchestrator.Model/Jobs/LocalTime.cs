namespace Orchestrator.Model.Jobs;

/// <summary>Converts between UTC and the local time of a time zone. Local times are stored as if they were
/// UTC.</summary>
internal sealed class LocalTime(ZoneRules? rules)
{
    /// <summary>A period in which the local time always has the same offset from UTC.</summary>
    internal readonly record struct Period(long StartMs, long EndMs, long OffsetMs);

    /// <summary>The latest allowed time is in the year 9000, so that sums stay within the range of DateTime.</summary>
    public const long LastMs = 221_845_392_000_000;

    private readonly IReadOnlyList<Period> _periods = [.. Periods(rules ?? new())];

    public static DateTime Of(long localMs) => DateTime.UnixEpoch.AddMilliseconds(localMs);

    public static long ToMs(DateTime local) => (local - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>Returns the periods that end after <paramref name="timeMs"/>, the earliest first.</summary>
    public IEnumerable<Period> From(long timeMs) => _periods.SkipWhile(p => p.EndMs <= timeMs);

    /// <summary>Returns the first local time that clocks have not shown yet at <paramref name="timeMs"/>. Clocks that
    /// were put back show the same hour again, so this time may be up to an hour ahead of them.</summary>
    public long NotShownMs(long timeMs) => _periods.Where(p => p.StartMs <= timeMs).Max(p => Math.Min(timeMs + 1, p.EndMs) + p.OffsetMs);

    /// <summary>Returns the first time after <paramref name="timeMs"/> at which clocks show this local time or a later
    /// one.</summary>
    public long FirstMs(long timeMs, long localMs)
    {
        var period = From(timeMs).First(p => p.EndMs == long.MaxValue || localMs < p.EndMs + p.OffsetMs);
        return Math.Max(period.StartMs, localMs - period.OffsetMs);
    }

    private static IEnumerable<Period> Periods(ZoneRules rules)
    {
        var (start, offset) = (long.MinValue, rules.FirstOffsetS);
        for (var i = 0; i < rules.AtS.Count; i++)
        {
            yield return new(start, rules.AtS[i] * 1000, offset * 1000L);
            (start, offset) = (rules.AtS[i] * 1000, rules.OffsetsS[i]);
        }
        yield return new(start, long.MaxValue, offset * 1000L);
    }
}
