using System.Text;

namespace Orchestrator.Cli.Output;

/// <summary>Formats a table. Columns are as wide as their widest cell, and the last one is cut at the terminal's
/// width. If hardly any room is left for that column, its cells stand below their rows.</summary>
internal sealed class Table(params string[] headers)
{
    private const string Gap = "  ";
    private const int MinLastColumn = 16;

    private readonly List<string[]> _rows = [];
    private readonly Dictionary<int, Func<RowFacts>> _facts = [];

    public IReadOnlyList<string> Headers => headers;

    /// <summary>True if <c>--format json</c> prints one array, and not a line for each row.</summary>
    public bool IsJsonArray { get; init; }

    public void Add(params string[] cells) => _rows.Add([.. cells.Select(Text.OneLine)]);

    /// <summary>Tells scripts more about the row that was added last.</summary>
    public void Describe(Func<RowFacts> facts) => _facts[_rows.Count - 1] = facts;

    public IEnumerable<ListedRow> ListRows() =>
        _rows.Select((cells, index) => new ListedRow(headers, cells, _facts.GetValueOrDefault(index)?.Invoke()));

    /// <param name="width">The width of the terminal. 0 means that nothing is cut.</param>
    public string Render(int width)
    {
        var widths = headers.Select((h, i) => _rows.Select(r => r[i].Length).Append(h.Length).Max()).ToArray();
        var result = new StringBuilder();
        var room = width - widths.SkipLast(1).Sum(each => each + Gap.Length);
        var isNarrow = width > 0 && headers.Length > 1 && room < Math.Min(MinLastColumn, widths[^1]);
        foreach (var row in _rows.Prepend(headers))
        {
            var cells = row.SkipLast(1).Select((cell, i) => cell.PadRight(widths[i]));
            result.Append(Cut(string.Join(Gap, isNarrow ? cells : cells.Append(row[^1])).TrimEnd(), width));
            if (isNarrow && row != headers && row[^1].Length > 0)
                result.Append(Cut(Gap + row[^1], width));
        }
        return result.ToString();
    }

    private static string Cut(string line, int width) =>
        width > 0 && line.Length > width ? $"{line[..(width - 1)]}…\n" : $"{line}\n";
}
