using System.CommandLine;

namespace Orchestrator.Daemon;

/// <summary>Creates command-line options whose value is a duration, such as "500ms", "3s" or "2m".</summary>
internal static class Duration
{
    private const int DayMs = 86_400_000;

    private const string Expected = "a time up to a day, such as 500ms, 3s or 1h";

    public static Option<TimeSpan> Option(string name, TimeSpan otherwise, string description) => new(name)
    {
        Description = $"{description} (default {otherwise.TotalSeconds:0.#}s)",
        HelpName = "DURATION",
        CustomParser = result => FlagValue.Read(result, Expected, TryParse) ?? otherwise,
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

    /// <summary>Creates an option that has no default.</summary>
    public static Option<TimeSpan?> Optional(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "DURATION",
        CustomParser = result => FlagValue.Read(result, Expected, TryParse),
    };

    private static TimeSpan? TryParse(string text) =>
        Units.Duration.ParseExactMs(text) is >= 1 and <= DayMs and var ms
            ? TimeSpan.FromMilliseconds((double)ms) : null;
}
