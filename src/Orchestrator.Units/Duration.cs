using System.Buffers;
using System.Globalization;

namespace Orchestrator.Units;

/// <summary>Parses durations such as "1m30s" and "500ms". The units may have any order.</summary>
public static class Duration
{
    public const string Accepted = "a duration such as 30s, 1m30s or 500ms";

    private static readonly SearchValues<char> s_digits = SearchValues.Create("0123456789.");

    private const decimal MaxMilliseconds = 10m * 365 * 24 * 3_600_000;

    // No product of such a number and a unit overflows.
    private const decimal NumberMost = 1e18m;

    private static readonly (string Unit, decimal Milliseconds)[] s_units =
        [
            ("ms", 1), ("us", 0.001m), ("\u00b5s", 0.001m), ("\u03bcs", 0.001m), ("ns", 0.000001m),
            ("w", 604_800_000), ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000),
        ];

    /// <summary>Parses a duration. Values between zero and one millisecond become one millisecond, because zero often
    /// has another meaning.</summary>
    public static bool TryParse(string text, out long milliseconds)
    {
        var exact = ParseExactMs(text);
        milliseconds = (long)Math.Ceiling(Math.Min(exact ?? 0, MaxMilliseconds));
        return exact <= MaxMilliseconds;
    }

    /// <summary>Returns the milliseconds with their fraction, or null if the text is no duration. The caller sets its
    /// own limits.</summary>
    public static decimal? ParseExactMs(string text)
    {
        var total = 0m;
        var rest = text.AsSpan();
        do
        {
            if (!TryTake(ref rest, out var part) || (total += part) > NumberMost)
                return null;
        }
        while (rest.Length > 0);
        return total;
    }

    private static bool TryTake(ref ReadOnlySpan<char> rest, out decimal milliseconds)
    {
        milliseconds = 0;
        var digits = rest.IndexOfAnyExcept(s_digits);
        if (digits < 1 || !decimal.TryParse(
                rest[..digits], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            || number > NumberMost)
            return false;
        foreach (var (unit, factor) in s_units)
        {
            if (!rest[digits..].StartsWith(unit, StringComparison.Ordinal))
                continue;
            milliseconds = number * factor;
            rest = rest[(digits + unit.Length)..];
            return true;
        }
        return false;
    }
}
