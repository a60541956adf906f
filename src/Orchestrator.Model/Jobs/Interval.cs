using System.Text.RegularExpressions;
using Orchestrator.Units;

namespace Orchestrator.Model.Jobs;

/// <summary>Parses intervals of whole numbers with units, such as "90s" or "1h30m".</summary>
internal static partial class Interval
{
    public const string Accepted = "an interval from 1s to 30 days, such as 90s, 10m or 1h30m";

    private const long MostMs = 30L * 24 * 3_600_000;

    // Every server must accept the same schedules, and those of earlier releases know no other form.
    public static long? Parse(string text) =>
        Form().IsMatch(text) && Duration.TryParse(text, out var ms) && ms is > 0 and <= MostMs ? ms : null;

    [GeneratedRegex(@"^([0-9]{1,8}[smh])+\z")]
    private static partial Regex Form();
}
