using System.Text.RegularExpressions;

namespace Orchestrator.Cli.Output;

/// <summary>Prints a list as the flags <c>--format</c>, <c>--filter</c>, <c>--quiet</c> and <c>--no-trunc</c> ask.
/// </summary>
internal sealed partial record Listing
{
    private const string TablePrefix = "table ";

    /// <summary>Null means the usual table.</summary>
    public string? Format { get; init; }

    /// <summary>The NAME=VALUE pairs.</summary>
    public IReadOnlyList<string> Filters { get; init; } = [];

    public bool IsQuiet { get; init; }

    public bool IsWhole { get; init; }

    /// <summary>True if the form of the output is one of Docker's.</summary>
    public bool IsForScripts => IsQuiet || Format is not null;

    public ILookup<string, string> FiltersByName =>
        Filters.Select(filter => filter.Split('=', 2)).ToLookup(pair => pair[0], pair => pair[^1]);

    /// <param name="width">The width of the terminal, or 0.</param>
    public string Render(Table table, int width)
    {
        width = IsWhole ? 0 : width;
        if (!IsForScripts && Filters.Count == 0)
            return table.Render(width);
        var filters = FiltersByName;
        var rows = table.ListRows().Where(row => row.Matches(filters)).ToList();
        if (IsQuiet)
            return string.Concat(rows.Select(row => $"{row.Key}\n").Distinct());
        return Format switch
        {
            null => Fill(table.Headers, rows.Select(row => row.Cells)).Render(width),
            "json" when table.IsJsonArray => JsonOutput.Line(JsonOutput.List(rows, row => row.Json)),
            "json" or "{{json .}}" => string.Concat(rows.Select(row => JsonOutput.Line(row.Json))),
            _ when Format.StartsWith(TablePrefix, StringComparison.Ordinal) => RenderColumns(Format, rows),
            _ => RenderLines(new Template(Format), rows),
        };
    }

    private static string RenderLines(Template template, List<ListedRow> rows) =>
        string.Concat(rows.Select(row => template.Render(row.Fields, row.Labels) + "\n"));

    private static string RenderColumns(string format, List<ListedRow> rows)
    {
        var columns = format[TablePrefix.Length..].Replace("\\t", "\t", StringComparison.Ordinal).Split('\t');
        var templates = columns.Select(column => new Template(column)).ToList();
        return Fill(
            [.. columns.Select(column => Field().Replace(column, field => field.Groups[1].Value.ToUpperInvariant()))],
            rows.Select(row => templates.Select(each => each.Render(row.Fields, row.Labels)).ToArray())).Render(0);
    }

    private static Table Fill(IReadOnlyList<string> headers, IEnumerable<string[]> rows)
    {
        var table = new Table([.. headers]);
        foreach (var cells in rows)
            table.Add(cells);
        return table;
    }

    [GeneratedRegex(@"\{\{[^.}]*\.(\w*)[^}]*\}\}")]
    private static partial Regex Field();
}
