using System.Text.Json.Nodes;

namespace Orchestrator.Cli.Output;

/// <summary>Holds the values of a row that the table does not show, for <c>--format</c>, <c>--filter</c> and
/// <c>--quiet</c>.</summary>
/// <param name="Fields">They have Docker's names and forms, because scripts compare them.</param>
internal sealed record RowFacts(JsonObject Fields)
{
    /// <summary>The values of filters that do not simply compare the field of their name.</summary>
    public Dictionary<string, IEnumerable<string>> Searched { get; init; } = [];

    /// <summary>The word for <c>--quiet</c>. Null means the field ID, or else Name, or else the first cell.</summary>
    public string? Key { get; init; }

    public static IEnumerable<string> PairsOf(IEnumerable<KeyValuePair<string, string>> labels) =>
        labels.OrderBy(label => label.Key, StringComparer.Ordinal).Select(label => $"{label.Key}={label.Value}");

    /// <summary>Returns the facts of an object that has a name and labels.</summary>
    public static RowFacts Of(JsonObject fields, IEnumerable<KeyValuePair<string, string>> labels)
    {
        fields["Labels"] = string.Join(',', PairsOf(labels));
        return new RowFacts(fields) { Searched = { ["label"] = PairsOf(labels) } };
    }
}
