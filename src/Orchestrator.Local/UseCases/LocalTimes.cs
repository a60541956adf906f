using System.Globalization;
using Orchestrator.Engine;
using Orchestrator.Units;

namespace Orchestrator.Local.UseCases;

/// <summary>Parses times and durations that users write.</summary>
internal static class LocalTimes
{
    /// <summary>Reads one of three forms: a duration before now, a date and time, or a number of Unix
    /// seconds.</summary>
    /// <returns>Unix time in milliseconds.</returns>
    public static long ParseMs(string text, TimeProvider clock)
    {
        if (double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds))
            return (long)(seconds * 1000);
        if (Duration.ParseExactMs(text) is { } agoMs)
            return clock.GetUtcNow().ToUnixTimeMilliseconds() - (long)agoMs;
        return DateTimeOffset.TryParse(
            text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var time)
            ? time.ToUnixTimeMilliseconds()
            : throw LocalRefusal.Invalid(
                $"time \"{text}\": expected a duration such as 24h, or a time such as 2026-01-31T12:00:00Z")
                .Because(RefusalCause.BadTime, text);
    }
}
