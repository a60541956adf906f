using System.Text.RegularExpressions;

namespace Orchestrator.Compose.Yaml;

/// <summary>Finds the unquoted values that Docker Compose reads as a boolean, a number or a date, and then passes on in
/// another spelling.</summary>
internal static partial class RewrittenValues
{
    private const int DigitsMost = 16;

    /// <summary>Returns what Docker Compose does with the value, or null if it passes it unchanged.</summary>
    public static string? Describe(YamlScalar scalar)
    {
        var text = scalar.Value;
        if (scalar.IsBoolean)
            return text.Any(char.IsAsciiLetterUpper) ? $"passes {text.ToLowerInvariant()}" : null;
        if (!scalar.Plain || text.Length > 64 || Whole().IsMatch(text)
            || (text.Length <= DigitsMost && Fraction().IsMatch(text)))
            return null;
        if (scalar.IsNumber || OlderNumber().IsMatch(text))
            return "takes it for a number, and may pass another spelling";
        return Date().IsMatch(text) ? "takes it for a date, and passes another spelling" : null;
    }

    [GeneratedRegex(@"^(0|-?[1-9][0-9]{0,17})\z")]
    private static partial Regex Whole();

    [GeneratedRegex(@"^-?(?!0\.0000)(0|[1-9][0-9]*)\.[0-9]*[1-9]\z")]
    private static partial Regex Fraction();

    [GeneratedRegex(@"^[-+]?([0-9][0-9_]*(\.[0-9_]*)?|0b[01_]+)\z")]
    private static partial Regex OlderNumber();

    [GeneratedRegex(@"^[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}(\z|[Tt ][0-9]{1,2}:)")]
    private static partial Regex Date();
}
