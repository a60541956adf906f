using System.Numerics;

namespace Orchestrator.Model.Jobs;

/// <summary>A schedule for the runs of a job: the five fields of crontab(5), a word such as @hourly, or "@every
/// 90s".</summary>
public sealed class CronSchedule
{
    private static readonly CronField
        s_minute = new("minute", 0, 59),
        s_hour = new("hour", 0, 23),
        s_day = new("day of month", 1, 31),
        s_month = new("month", 1, 12, "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"),
        s_weekday = new("day of week", 0, 7, "sun", "mon", "tue", "wed", "thu", "fri", "sat");

    private static readonly Dictionary<string, string> s_words = new(StringComparer.Ordinal)
    {
        ["@yearly"] = "0 0 1 1 *",
        ["@annually"] = "0 0 1 1 *",
        ["@monthly"] = "0 0 1 * *",
        ["@weekly"] = "0 0 * * 0",
        ["@daily"] = "0 0 * * *",
        ["@midnight"] = "0 0 * * *",
        ["@hourly"] = "0 * * * *",
    };

    // The search for the next time ends after 41 years, because a 29th of February on a certain weekday may be forty
    // years away.
    private const long HorizonMs = 41L * 366 * 24 * 3_600_000;

    private readonly ulong _minutes, _hours, _days, _months, _weekdays;
    private readonly bool _needsBothDays, _isEveryHour;
    private CronSchedule(long everyMs) => EveryMs = everyMs;

    private CronSchedule(string[] fields, ulong[] bits)
    {
        (_minutes, _hours, _days, _months, _weekdays) = (bits[0], bits[1], bits[2], bits[3], bits[4] | (bits[4] >> 7));
        _isEveryHour = fields[1].StartsWith('*');
        _needsBothDays = fields[2].StartsWith('*') || fields[4].StartsWith('*');
    }

    /// <summary>The interval of an @every schedule, or 0 if the schedule has times of the day.</summary>
    public long EveryMs { get; }

    /// <summary>Returns the schedule, or an error that tells what is accepted.</summary>
    public static (CronSchedule? Schedule, string Error) Parse(string text)
    {
        if (text.StartsWith("@every ", StringComparison.Ordinal))
            return Interval.Parse(text[7..].Trim()) is { } everyMs ? (new(everyMs), "") : (null, $"'{text}' is not understood; after @every comes {Interval.Accepted}");
        var fields = s_words.GetValueOrDefault(text.Trim(), text).Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        if (fields is not [not ['@', ..], _, _, _, _])
            return (null, $"'{text}' is not understood; it must be minute, hour, day of month, month and day of week, such as '30 2 * * mon-fri', "
                + $"or {string.Join(", ", s_words.Keys)} or @every 10m");
        var parsed = new[] { s_minute, s_hour, s_day, s_month, s_weekday }.Zip(fields, (field, written) => field.Parse(written)).ToList();
        return parsed.Find(p => p.Error is not null).Error is { } error ? (null, error) : (new(fields, [.. parsed.Select(p => p.Bits)]), "");
    }

    /// <summary>Returns the first time after <paramref name="timeMs"/>. If there is none, returns null. When clocks are
    /// put forward, runs in the missing hour start at its end. When clocks are put back, one hour comes twice. A
    /// schedule for a certain hour then runs once, and one for every hour (*) runs twice.</summary>
    /// <param name="timeMs">Unix milliseconds.</param>
    /// <param name="rules">The rules of the time zone, or null for UTC.</param>
    public long? After(long timeMs, ZoneRules? rules)
    {
        if (timeMs < 0 || timeMs > LocalTime.LastMs)
            return null;
        if (EveryMs > 0)
            return (timeMs / EveryMs + 1) * EveryMs;
        var zone = new LocalTime(rules);
        return _isEveryHour ? AfterByClock(timeMs, zone) : AfterByDay(timeMs, zone);
    }

    private long? AfterByClock(long timeMs, LocalTime zone)
    {
        foreach (var period in zone.From(timeMs))
        {
            var from = Math.Max(timeMs + 1, period.StartMs);
            if (from > timeMs + HorizonMs)
                break;
            if (Match(LocalTime.Of(from + period.OffsetMs), LocalTime.Of(Math.Min(period.EndMs, from + HorizonMs) + period.OffsetMs)) is { } found)
                return LocalTime.ToMs(found) - period.OffsetMs;
        }
        return null;
    }

    // After clocks were put back, local times of the last hour come again. They are skipped, so that a schedule with a
    // certain hour has only one run.
    private long? AfterByDay(long timeMs, LocalTime zone)
    {
        var from = LocalTime.Of(zone.NotShownMs(timeMs));
        return Match(from, from.AddMilliseconds(HorizonMs)) is { } found ? zone.FirstMs(timeMs, LocalTime.ToMs(found)) : null;
    }

    /// <summary>Returns the first local time that matches the schedule, from <paramref name="from"/> on and before
    /// <paramref name="until"/>.</summary>
    private DateTime? Match(DateTime from, DateTime until)
    {
        from = from.AddTicks((TimeSpan.TicksPerMinute - from.Ticks % TimeSpan.TicksPerMinute) % TimeSpan.TicksPerMinute);
        for (var day = from.Date; day < until; day = NextDay(day))
            if (IsDay(day) && TimeOfDay(day == from.Date ? from.TimeOfDay : TimeSpan.Zero) is { } time)
                return day + time < until ? day + time : null;
        return null;
    }

    private DateTime NextDay(DateTime day) => Has(_months, day.Month) ? day.AddDays(1) : day.AddDays(1 - day.Day).AddMonths(1);

    // Returns whether the job runs on this day. As in Vixie cron, the fields for the day of the month and of the week
    // must both match if one of them begins with *. Otherwise one match is enough.
    private bool IsDay(DateTime day)
    {
        var (ofMonth, ofWeek) = (Has(_days, day.Day), Has(_weekdays, (int)day.DayOfWeek));
        return Has(_months, day.Month) && (_needsBothDays ? ofMonth && ofWeek : ofMonth || ofWeek);
    }

    private TimeSpan? TimeOfDay(TimeSpan from)
    {
        for (var hour = from.Hours; hour < 24; hour++)
            if (Has(_hours, hour) && _minutes >> (hour == from.Hours ? from.Minutes : 0) is > 0 and var rest)
                return new TimeSpan(hour, BitOperations.TrailingZeroCount(rest) + (hour == from.Hours ? from.Minutes : 0), 0);
        return null;
    }

    private static bool Has(ulong bits, int number) => (bits >> number & 1) != 0;
}
