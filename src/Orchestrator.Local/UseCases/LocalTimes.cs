using System.Globalization;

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
        if (Duration(text) is { } ago)
            return clock.GetUtcNow().ToUnixTimeMilliseconds() - (long)ago.TotalMilliseconds;
        return DateTimeOffset.TryParse(
            text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time.ToUnixTimeMilliseconds()
            : throw LocalRefusal.Invalid(
                $"time \"{text}\": expected a duration such as 24h, or a time such as 2026-01-31T12:00:00Z");
    }

    private static TimeSpan? Duration(string text)
    {
        var total = TimeSpan.Zero;
        var number = "";
        foreach (var c in text)
        {
            if (char.IsAsciiDigit(c) || c == '.')
            {
                number += c;
                continue;
            }
            if (!double.TryParse(
                number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value)
                || Unit(c) is not { } unit)
                return null;
            (total, number) = (total + unit * value, "");
        }
        return text.Length > 0 && number.Length == 0 ? total : null;
    }

    private static TimeSpan? Unit(char unit) => unit switch
    {
        'd' => TimeSpan.FromDays(1),
        'h' => TimeSpan.FromHours(1),
        'm' => TimeSpan.FromMinutes(1),
        's' => TimeSpan.FromSeconds(1),
        _ => null,
    };
}
