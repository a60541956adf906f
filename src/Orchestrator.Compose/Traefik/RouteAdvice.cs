using System.Text.RegularExpressions;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Traefik;

/// <summary>Prints the x-orc-http that equals some routers, without the credentials in their labels.</summary>
internal static partial class RouteAdvice
{
    public static string Write(IReadOnlyList<Router> routers)
    {
        var items = new YamlSequence(default, [.. routers.SelectMany(r => r.ToItems()).Select(i => Show(i, ""))]);
        var lines = YamlWriter.Write(new YamlMapping(default, [new("x-orc-http", default, items)]))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var secrets = routers.Select(r => r.Chain.Users?.Name).OfType<string>().Distinct()
            .Select(name => $"# Add the secret {name}, with one line for each user of the label.");
        return string.Concat(lines.Concat(secrets).Select(line => $"\n    {line}"));
    }

    private static YamlNode Show(YamlNode node, string key) => node switch
    {
        YamlMapping mapping => new YamlMapping(
            node.At, [.. mapping.Entries.Select(e => e with { Value = Show(e.Value, $"{key}/{e.Key}") })]),
        YamlScalar { Value.Length: > 0 } scalar when Credential().IsMatch(key) || Credential().IsMatch(scalar.Value) =>
            new YamlScalar(node.At, "COPY FROM THE LABEL", plain: false),
        YamlScalar scalar when scalar.Value == "true" || key == "/port" || key.Contains("/rate_limit/") =>
            new YamlScalar(node.At, scalar.Value, plain: true),
        _ => node,
    };

    [GeneratedRegex(
        @"^(/\w+_headers/.*(auth|token|key|secret|cookie|pass)|https?://.*[?&]\w*(token|key|secret|pass)\w*=)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Credential();
}
