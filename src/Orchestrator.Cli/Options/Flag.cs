using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Units;

namespace Orchestrator.Cli.Options;

/// <summary>Creates options by their type. If a value is invalid, the message says which values are accepted.</summary>
internal static class Flag
{
    public static Option<bool> Switch(string name, string description, params string[] aliases) => new(name, aliases) { Description = description };

    public static Option<string?> Text(string name, string helpName, string description, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = helpName };

    public static Option<string[]> Many(string name, string helpName, string description, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = helpName };

    public static Option<long?> Size(string name, string description, params string[] aliases) =>
        Parsed<long?>(name, "BYTES", description, ParseSize, aliases);

    public static Option<long?> Milliseconds(string name, string description) =>
        Parsed<long?>(name, "DURATION", description, text => Duration.TryParse(text, out var value) ? value : throw new FormatException($"expected {Duration.Accepted}"));

    public static Option<long?> Number(string name, string description, params string[] aliases) =>
        Parsed<long?>(name, "N", description, text => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
            ? value : throw new FormatException("expected a whole number"), aliases);

    /// <summary>Creates an option whose value is parsed by <paramref name="read"/>. For an invalid value, that function
    /// throws a <see cref="FormatException"/> with a message that says what is accepted.</summary>
    public static Option<T> Parsed<T>(string name, string helpName, string description, Func<string, T> read, params string[] aliases) => new(name, aliases)
    {
        Description = description,
        HelpName = helpName,
        CustomParser = result => Read(name, result, read),
    };

    private static T Read<T>(string name, ArgumentResult result, Func<string, T> read)
    {
        var text = result.Tokens[^1].Value;
        try
        {
            return read(text);
        }
        catch (FormatException e)
        {
            result.AddError($"{name} {text}: {e.Message}");
            return default!;
        }
    }

    /// <summary>Parses each value of an option that may be repeated.</summary>
    /// <exception cref="RefusedException">A value is invalid.</exception>
    public static IEnumerable<T> Each<T>(ParseResult parse, Option<string[]> option, Func<string, T> read)
    {
        foreach (var text in parse.GetValue(option) ?? [])
        {
            T value;
            try
            {
                value = read(text);
            }
            catch (FormatException e)
            {
                var shown = option.Name is "--env" or "--build-arg" ? WithoutValue(text) : text;
                throw new RefusedException($"{option.Name} {shown}: {e.Message}", Cli.ExitCode.Usage);
            }
            yield return value;
        }
    }

    // Removes the VALUE from NAME=VALUE for an error message. It may be a password, and error messages often end up in
    // logs.
    private static string WithoutValue(string text) => text.IndexOf('=', StringComparison.Ordinal) is >= 0 and var end ? text[..(end + 1)] + "..." : text;

    private static long? ParseSize(string text)
    {
        if (text == "-1")
            return -1;
        return ByteSize.TryParse(text, out var bytes) ? bytes : throw new FormatException($"expected {ByteSize.Accepted}");
    }

    /// <summary>It also accepts "default", which scripts for Docker pass.</summary>
    public static Option<Isolation?> Level(string name, string description) => Parsed<Isolation?>(
        name, "none|user|sandbox", description,
        text => IsolationLevels.Parse(text == "default" ? "none" : text)
            ?? throw new FormatException($"expected {IsolationLevels.Accepted}"));

    public static Option<string?> Platform(string description) => Text("--platform", "OS/ARCH", description);
}
