using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Orchestrator.Cli.Output;

/// <summary>A row as scripts see it. Each column is a field, too: USED BY is <c>.UsedBy</c>.</summary>
internal sealed class ListedRow
{
    private readonly RowFacts? _facts;

    public ListedRow(IEnumerable<string> headers, string[] cells, RowFacts? facts)
    {
        (Cells, _facts) = (cells, facts);
        foreach (var (header, cell) in headers.Zip(cells).Where(column => column.First.Length > 0))
            Fields[FieldOf(header)] = cell;
        foreach (var (name, value) in facts?.Fields ?? [])
            Fields[name] = value?.DeepClone();
    }

    public string[] Cells { get; }

    public JsonObject Fields { get; } = [];

    public JsonObject Json => _facts?.Fields ?? Fields;

    public string Key => _facts?.Key ?? (string?)(Fields["ID"] ?? Fields["Name"]) ?? Cells[0];

    public IEnumerable<string> Labels => Find("label") ?? Find("labels") ?? [];

    /// <summary>Returns whether the row passes all filters. As in Docker, it must have each given label, while one
    /// matching value is enough for any other filter.</summary>
    /// <exception cref="RefusedException">The list has no such filter.</exception>
    public bool Matches(ILookup<string, string> filters) => filters.All(filter => filter.Key == "label"
        ? filter.All(wanted => Labels.Any(label => label == wanted || label.Split('=')[0] == wanted))
        : filter.Any(wanted => Require(filter.Key).Any(value => Fits(filter.Key, wanted, value))));

    private static string FieldOf(string header) => header == "ID" ? header : string.Concat(
        CultureInfo.InvariantCulture.TextInfo.ToTitleCase(header.ToLowerInvariant()).Where(char.IsLetterOrDigit));

    private static bool Fits(string filter, string wanted, string value) => filter switch
    {
        "name" => IsFound(wanted, value),
        "id" => value.StartsWith(wanted, StringComparison.Ordinal)
            || (value.Length > 0 && value == Text.ShortId(wanted)),
        _ => value.Equals(wanted, StringComparison.OrdinalIgnoreCase),
    };

    private static bool IsFound(string pattern, string name)
    {
        try
        {
            return Regex.IsMatch(name, pattern, RegexOptions.None, TimeSpan.FromSeconds(1));
        }
        catch (Exception e) when (e is ArgumentException or RegexMatchTimeoutException)
        {
            throw new RefusedException($"--filter name={pattern}: expected a regular expression", ExitCode.Usage);
        }
    }

    private IEnumerable<string> Require(string filter) => Find(filter) ?? (filter == "name" ? [Cells[0]]
        : throw new RefusedException(
            $"--filter {filter}: this list has "
                + string.Join(", ", Fields.Select(field => field.Key.ToLowerInvariant())
                .Union(_facts?.Searched.Keys.AsEnumerable() ?? []).Order(StringComparer.Ordinal)),
            ExitCode.Usage));

    private IEnumerable<string>? Find(string filter)
    {
        var name = filter.Replace("-", "", StringComparison.Ordinal);
        return _facts?.Searched.GetValueOrDefault(filter)
            ?? Fields.Where(field => field.Key.Equals(name, StringComparison.OrdinalIgnoreCase))
                .Select(field => TemplateFunctions.Print(field.Value))
                .Select(text => text.Split(',', StringSplitOptions.TrimEntries).Append(text)).FirstOrDefault();
    }
}
