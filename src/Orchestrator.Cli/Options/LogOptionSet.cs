using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Orchestrator.Model;

namespace Orchestrator.Cli.Options;

/// <summary>The options that select log lines, for services and containers.</summary>
internal sealed class LogOptionSet
{
    public Option<bool> Follow { get; } =
        Flag.Switch("--follow", "follow new lines, including those of new replicas", "-f");
    public Option<int> Tail { get; } = new("--tail", "-n")
    {
        Description = "show only the last lines of each replica, such as web.1, or of the container [all]",
        HelpName = "LINES",
        DefaultValueFactory = _ => -1,
        CustomParser = ParseTail,
    };
    public Option<long> Since { get; } = Time("--since", "show lines since a time, or since a duration ago");
    public Option<long> Until { get; } =
        Time("--until", "show lines until a time, or until a duration ago");
    public Option<bool> Timestamps { get; } = Flag.Switch("--timestamps", "show timestamps", "-t");

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { Follow, Tail, Since, Until, Timestamps })
            command.Add(option);
    }

    public LocalLogsRequest Local(ParseResult parse, string name) => new()
    {
        Name = name,
        Follow = parse.GetValue(Follow),
        Tail = parse.GetValue(Tail),
        SinceNs = parse.GetValue(Since) * 1_000_000,
        UntilNs = parse.GetValue(Until) * 1_000_000,
        Batches = true,
    };

    /// <summary>Creates an option for a time. The user writes a time, a number of Unix seconds, or a duration such as
    /// 10m for "10 minutes ago". The option's value is in Unix milliseconds.</summary>
    public static Option<long> Time(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "TIME|DURATION",
        CustomParser = result => ParseTime(name, result),
    };

    private static int ParseTail(ArgumentResult result)
    {
        var text = result.Tokens[^1].Value;
        if (text == "all" || text == "-1")
            return -1;
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var lines))
            return lines;
        result.AddError($"--tail: got \"{text}\"; expected a number of lines, or all");
        return -1;
    }

    /// <summary>Reads a time, an age or Unix seconds, and returns Unix milliseconds. A time without a zone is local.
    /// </summary>
    public static long? ParseTime(string text)
    {
        if (Units.Duration.TryParse(text, out var ago))
            return DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - ago;
        if (decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds))
            return seconds < long.MaxValue / 1000 ? (long)(seconds * 1000) : null;
        if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var time))
            return time.ToUnixTimeMilliseconds();
        return null;
    }

    private static long ParseTime(string name, ArgumentResult result)
    {
        var text = result.Tokens[^1].Value;
        if (ParseTime(text) is { } timeMs)
            return timeMs;
        result.AddError(
            $"{name}: got \"{text}\"; expected a time such as 2026-01-31T12:00:00Z, or {Units.Duration.Accepted}");
        return 0;
    }
}
