using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Orchestrator.Oci.Registry;
using Orchestrator.Units;

namespace Orchestrator.Daemon;

/// <summary>
/// Creates command-line options whose value is a number. The error for a wrong value names the option, the value and
/// the accepted values.
/// </summary>
internal static class FlagValue
{
    private const int CoresMost = 100_000, NanosPerCore = 1_000_000_000;

    public static Option<int?> Port(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "PORT",
        CustomParser = result => Read(result, "a number from 1 to 65535", text => (int?)ParsePort(text)),
    };

    /// <summary>Creates an option for a number of processor cores. Its value is in billionths of a core. 0 is accepted
    /// only if <paramref name="isNoneAllowed"/> is true.</summary>
    public static Option<long?> Cores(string name, bool isNoneAllowed, string description) => new(name)
    {
        Description = description,
        HelpName = "N",
        CustomParser = result => Read<long>(
            result, $"a number {(isNoneAllowed ? "from 0 to" : "above 0 and at most")} {CoresMost}, as in 1.5",
            text => ParseCores(text) is { } nanos && (isNoneAllowed || nanos > 0) ? nanos : null),
    };

    public static Option<long?> Bytes(string name, long least, string description) => new(name)
    {
        Description = description,
        HelpName = "BYTES|512M|16G",
        CustomParser = result => Read<long>(
            result, $"{least} or more bytes, or a number with K, M, G or T",
            text => ByteSize.TryParse(text, out var bytes) && bytes >= least ? bytes : null),
    };

    public static Option<string[]> Mirrors()
    {
        var mirrors = new Option<string[]>("--registry-mirror")
        {
            Description = "server from which images of a registry are pulled first (repeatable)",
            HelpName = "REGISTRY=URL",
            DefaultValueFactory = _ => [],
        };
        mirrors.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(t => RegistryMirror.Parse(t.Value) is null))
                result.AddError($"{mirrors.Name} {WithoutLogin(token.Value)}: expected {RegistryMirror.Accepted}");
        });
        return mirrors;
    }

    /// <summary>Hides the login in a URL, because error messages get into the log of the system.</summary>
    public static string WithoutLogin(string url)
    {
        var (scheme, login) = (url.IndexOf("://", StringComparison.Ordinal), url.LastIndexOf('@'));
        return scheme >= 0 && login > scheme ? $"{url[..scheme]}://***{url[login..]}" : url;
    }

    /// <summary>Parses the value. If it is wrong, this adds an error to the result and returns null.</summary>
    /// <param name="result">The parsed argument of one option.</param>
    /// <param name="expected">A description of the accepted values for the error message.</param>
    /// <param name="parse">Parses the text, or returns null if it is wrong.</param>
    public static T? Read<T>(ArgumentResult result, string expected, Func<string, T?> parse) where T : struct
    {
        var text = result.Tokens[0].Value;
        if (parse(text) is { } value)
            return value;
        // Put the name that the user has typed into the message, because some options have two names.
        result.AddError($"{(result.Parent as OptionResult)?.IdentifierToken?.Value} {text}: expected {expected}");
        return null;
    }

    public static ushort? ParsePort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : null;

    private static long? ParseCores(string text) =>
        decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var cores)
        && cores <= CoresMost ? (long)(cores * NanosPerCore) : null;
}
