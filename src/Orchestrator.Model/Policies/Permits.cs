using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Policies;

/// <summary>The things that the cluster's owner allows the deployers of a stack, such as "cap:NET_ADMIN".</summary>
public static class Permits
{
    public const int Most = 200;
    private const int LengthMost = 500;

    /// <summary>Lets routes use a secret that containers may not read.</summary>
    public const string Certificate = "certificate";

    /// <summary>The kinds of permits, with a word for the value of those that have one.</summary>
    public static IReadOnlyDictionary<string, string> Kinds { get; } = new Dictionary<string, string>
    {
        ["privileged"] = "", ["unconfined"] = "", ["priority"] = "", ["cap"] = "NAME", ["namespace"] = "KIND",
        ["path"] = "PATH", ["read-path"] = "PATH", ["device"] = "PATH", ["mount"] = "TYPE:DEVICE", ["volume"] = "NAME",
        ["network"] = "NAME", ["subnet"] = "CIDR", ["secret"] = "NAME", ["config"] = "NAME", ["image"] = "NAME",
        ["build"] = "NAME", ["host"] = "NAME", ["port"] = "NUMBER", ["url"] = "HOST", ["docker"] = "read|root",
    };

    /// <summary>The kinds that need format level 4.</summary>
    public static IReadOnlyDictionary<string, string> PreviewKinds { get; } = new Dictionary<string, string>
    {
        ["preview"] = "data|outside|ports", [DataPermits.SecretKind] = "NAME", ["previews"] = "NUMBER",
    };

    /// <summary>The error is part of the state, so at each level it must be that of its servers.</summary>
    public static string? FindError(string permit, int level = FormatLevel.Newest)
    {
        var kinds = Kinds.Concat(LaterKindsAt(level)).ToList();
        return permit.Split(':', 2) is [var kind, .. var value] && !permit.Any(char.IsControl)
            && kinds.Exists(known => known.Key == kind && Accepts(kind, known.Value, value)) ? null
                : $"permit is '{permit}'; expected one of: "
                    + string.Join(", ", kinds.Select(known => new Need("", known.Key, known.Value).Permit));
    }

    public static bool Allow(IEnumerable<string> permits, Need need) => permits.Select(permit => permit.Split(':', 2))
        .Any(permit => Includes(permit[0], need.Kind) && Matches(permit.ElementAtOrDefault(1) ?? "", need.Value));

    /// <summary>Returns a permit in the spelling that needs have, so that it can match them.</summary>
    public static string Normalize(string permit) => permit.Split(':', 2) switch
    {
        ["cap", [_, ..] name] => $"cap:{NameCapability(name)}",
        [var kind and ("path" or "read-path"), ['/', ..] path] => $"{kind}:{DataPaths.Normalize(path)}",
        _ => permit,
    };

    internal static string NameCapability(string written) =>
        written.ToUpperInvariant() is ['C', 'A', 'P', '_', .. var name] ? name : written.ToUpperInvariant();

    /// <summary>A pattern may begin or end with "*". It does not cover values that could lead out of it.</summary>
    public static bool Matches(string pattern, string value) => pattern == value || pattern == "*"
        || (!value.Contains("{{", StringComparison.Ordinal) && !value.Split('/').Contains("..") && pattern switch
        {
            [.. var start, '*'] => value.StartsWith(start, StringComparison.Ordinal),
            ['*', .. var end] => value.EndsWith(end, StringComparison.Ordinal),
            _ => false,
        });

    private static Dictionary<string, string> LaterKindsAt(int level) => level switch
    {
        < FormatLevel.Fourth => [],
        FormatLevel.Fourth => new Dictionary<string, string>(PreviewKinds) { ["preview"] = "data|outside" },
        _ => new Dictionary<string, string>(PreviewKinds) { [Certificate] = "NAME" },
    };

    private static bool Accepts(string kind, string word, string[] value) => value switch
    {
        [] => word.Length == 0,
        [var choice] when word.Contains('|') => word.Split('|').Contains(choice),
        [var number] when kind == "previews" => number.Length is > 0 and <= 4 && number.All(char.IsAsciiDigit),
        _ => word.Length > 0 && value is [{ Length: > 0 and <= LengthMost }],
    };

    private static bool Includes(string given, string needed) =>
        given == needed || (given, needed) is ("path", "read-path") or ("build", "image") or ("secret", Certificate);
}
