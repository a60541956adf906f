using Orchestrator.Model.Findings;

namespace Orchestrator.Tests.Docs;

/// <summary>Writes the reference page with all kinds of findings.</summary>
internal static class FindingsPage
{
    public static string Write() => $"""
        # Findings

        The cluster lists the findings of each change before it makes the change. [The guide](../guides/risks.md)
        explains the three weights, and `--accept` takes the name of a kind. `make docs` writes this page from the code.

        | kind | weight | meaning |
        |---|---|---|
        {string.Join('\n', FindingKind.All.Select(RowOf))}

        """;

    private static string RowOf(FindingKind kind) =>
        $"| `{kind.Name}` | {kind.Weight.ToString().ToLowerInvariant()} | {kind.Meaning} |";
}
