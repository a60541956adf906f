using System.CommandLine;

namespace Orchestrator.Cli.Options;

internal static class OptionParsing
{
    /// <summary>Creates an option for durations such as "30s", "1m30s" or "500ms".</summary>
    public static Option<TimeSpan> Duration(string name, TimeSpan fallback, string description) => new(name)
    {
        Description = description,
        HelpName = "DURATION",
        DefaultValueFactory = _ => fallback,
        CustomParser = result =>
        {
            if (Units.Duration.TryParse(result.Tokens[^1].Value, out var milliseconds))
                return TimeSpan.FromMilliseconds(milliseconds);
            result.AddError($"{name}: got \"{result.Tokens[^1].Value}\"; expected {Units.Duration.Accepted}");
            return fallback;
        },
    };
}
