using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Units;

namespace Orchestrator.Oci;

/// <summary>Parses the value of a Dockerfile's HEALTHCHECK.</summary>
public static partial class HealthcheckInstruction
{
    private const string Options = "--interval, --timeout, --start-period, --start-interval or --retries";

    /// <exception cref="FormatException">The instruction is malformed.</exception>
    public static ImageHealthcheck Parse(string value)
    {
        var check = new ImageHealthcheck();
        while (OptionPattern().Match(value) is { Success: true } option)
        {
            check = WithOption(check, option.Groups["name"].Value, option.Groups["value"].Value);
            value = value[option.Length..];
        }
        return check with { Test = Test(value) };
    }

    /// <exception cref="FormatException">The option is unknown, or its value is malformed.</exception>
    public static ImageHealthcheck WithOption(ImageHealthcheck check, string name, string value) => name switch
    {
        "interval" => check with { Interval = Nanoseconds(value) },
        "timeout" => check with { Timeout = Nanoseconds(value) },
        "start-period" => check with { StartPeriod = Nanoseconds(value) },
        "start-interval" => check with { StartInterval = Nanoseconds(value) },
        "retries" => int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var retries)
            ? check with { Retries = retries }
            : throw new FormatException($"--retries needs a number such as 3, not \"{value}\""),
        _ => throw new FormatException($"unknown option \"--{name}\"; HEALTHCHECK accepts {Options}"),
    };

    /// <summary>Reads the command, which follows the options.</summary>
    /// <exception cref="FormatException">The text is neither NONE nor CMD with a command.</exception>
    public static IReadOnlyList<string> Test(string value)
    {
        if (value.Trim().Equals("NONE", StringComparison.OrdinalIgnoreCase))
            return ["NONE"];
        var isCommand = value.StartsWith("CMD", StringComparison.OrdinalIgnoreCase)
            && value.Length > 3 && char.IsWhiteSpace(value[3]);
        var command = isCommand ? value[4..].Trim() : "";
        return ConfigInstructions.JsonList(command) is { } words
            ? words.Count > 0 ? ["CMD", .. words] : throw Malformed()
            : command.Length > 0 ? ["CMD-SHELL", command] : throw Malformed();

        FormatException Malformed() => new($"HEALTHCHECK needs NONE, or CMD with a command, not \"{value}\"");
    }

    private static long Nanoseconds(string text)
    {
        var sum = (text == "0" ? 0 : Duration.ParseExactMs(text)) * 1_000_000
            ?? throw new FormatException($"\"{text}\" is not a duration; expected a form such as 1m30s");
        if (sum > long.MaxValue)
            throw new FormatException($"the duration \"{text}\" is too long");
        return sum is 0 or >= 1_000_000m ? (long)sum
            : throw new FormatException($"the duration \"{text}\" is too short; the shortest one is 1ms");
    }

    [GeneratedRegex(@"^--(?<name>[a-z-]+)=(?<value>\S+)\s+")]
    private static partial Regex OptionPattern();
}
