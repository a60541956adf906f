using System.CommandLine;
using System.Globalization;

namespace Orchestrator.Daemon;

/// <summary>Creates command-line options whose value is a duration, such as "500ms", "3s" or "2m".</summary>
internal static class Duration
{
    private static readonly TimeSpan s_least = TimeSpan.FromMilliseconds(1), s_most = TimeSpan.FromDays(1);

    public static Option<TimeSpan> Option(string name, TimeSpan otherwise, string description) => new(name)
    {
        Description = $"{description} (default {otherwise.TotalSeconds:0.#}s)",
        HelpName = "DURATION",
        CustomParser = result => FlagValue.Read(
            result, "a time up to a day, with ms, s or m, such as 500ms or 3s", TryParse) ?? otherwise,
        DefaultValueFactory = _ => otherwise,
    };

    public static Option<TimeSpan> Option(
        string name, TimeSpan otherwise, string description, (TimeSpan Least, TimeSpan Most) range)
    {
        var option = Option(name, otherwise, description);
        option.CustomParser = result => FlagValue.Read<TimeSpan>(
            result, $"a time from {range.Least.TotalSeconds}s to {range.Most.TotalSeconds}s",
            text => TryParse(text) is { } time && time >= range.Least && time <= range.Most ? time : null) ?? otherwise;
        return option;
    }

    private static TimeSpan? TryParse(string text)
    {
        var digits = text.TrimEnd('m', 's');
        if (!double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number))
            return null;
        var milliseconds = text[digits.Length..] switch
        {
            "ms" => number,
            "s" => number * 1000,
            "m" => number * 60_000,
            _ => 0,
        };
        return milliseconds >= s_least.TotalMilliseconds && milliseconds <= s_most.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : null;
    }
}
