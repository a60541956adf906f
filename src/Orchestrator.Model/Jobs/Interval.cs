using System.Globalization;

namespace Orchestrator.Model.Jobs;

/// <summary>Parses intervals of whole numbers with units, such as "90s" or "1h30m".</summary>
internal static class Interval
{
    public const string Accepted = "an interval from 1s to 30 days, such as 90s, 10m or 1h30m";

    private const long MostMs = 30L * 24 * 3_600_000;

    public static long? Parse(string text)
    {
        var (total, number) = (0L, "");
        foreach (var letter in text)
        {
            if (char.IsAsciiDigit(letter) && number.Length < 8)
            {
                number += letter;
                continue;
            }
            var unit = letter switch { 's' => 1000L, 'm' => 60_000, 'h' => 3_600_000, _ => 0 };
            if (unit == 0 || number.Length == 0)
                return null;
            total += unit * long.Parse(number, CultureInfo.InvariantCulture);
            number = "";
        }
        return number.Length == 0 && total is > 0 and <= MostMs ? total : null;
    }
}
