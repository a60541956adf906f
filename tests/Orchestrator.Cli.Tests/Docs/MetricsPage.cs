using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Tests.Docs;

/// <summary>Writes docs/reference/metrics.md from the code that defines the metrics.</summary>
internal static partial class MetricsPage
{
    private static readonly (string Directory, string Program)[] s_places =
    [
        ("src/Orchestrator.Control", "orcd server"),
        ("src/Orchestrator.Agent", "orcd agent"),
        ("src/Orchestrator.Http", "orcd agent"),
    ];

    public static string Write()
    {
        var page = new StringBuilder("""
            # Metrics

            `orcd server --metrics HOST:PORT` and `orcd agent --metrics HOST:PORT` serve these to Prometheus, at
            `/metrics`.
            There is neither TLS nor a password, so choose an address that only your monitoring reaches.

            The leader offers the newest values of the [history](logs.md) as `orchestrator_usage_*`.
            Their label `kind` is `node`, `service`, `replica` or `route`.

            `make docs` writes this page from the programs.

            | metric | type | labels | meaning | program |
            |---|---|---|---|---|

            """);
        foreach (var metric in All().OrderBy(m => m, StringComparer.Ordinal))
            page.Append(metric).Append('\n');
        return page.ToString().ReplaceLineEndings("\n");
    }

    private static IEnumerable<string> All() =>
        from place in s_places
        let directory = Path.Combine(SourceTree.Root, place.Directory)
        from file in Directory.GetFiles(directory, "*.cs", SearchOption.AllDirectories)
        where !file.Contains("/obj/", StringComparison.Ordinal)
        from Match metric in Creation().Matches(File.ReadAllText(file))
        let labels = Label().Matches(metric.Groups["labels"].Value).Select(l => $"`{l.Groups[1].Value}`")
        let type = metric.Groups["type"].Value.ToLowerInvariant()
        select $"| `{metric.Groups["name"].Value}` | {type} | {string.Join(", ", labels)} "
            + $"| {metric.Groups["help"].Value} | `{place.Program}` |";

    [GeneratedRegex("""
        \.Create(?<type>Counter|Gauge|Histogram)\(\s*"(?<name>\w+)",\s*"(?<help>[^"]*)"(?<labels>[^;]*?)(?=;|\.Create)
        """)]
    private static partial Regex Creation();

    [GeneratedRegex("\"(\\w+)\"")]
    private static partial Regex Label();
}
