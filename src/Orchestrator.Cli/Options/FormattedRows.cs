using System.CommandLine;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;

namespace Orchestrator.Cli.Options;

/// <summary>Prints a list as <c>--format</c> of Docker does: a line for each row, or a table.</summary>
internal static partial class FormattedRows
{
    private const string TablePrefix = "table ";

    public static Option<string?> Option(string example) =>
        Flag.Text("--format", "TEMPLATE", $"json, or a template such as '{example}', also after 'table '");

    /// <summary>Returns the template, or null if the user wants the usual table.</summary>
    public static string? TemplateOf(ParseResult parse, Option<string?> option) =>
        parse.GetValue(option) is { Length: > 0 } template and not "table" ? template : null;

    public static int Print(Session session, string template, IEnumerable<JsonObject> rows)
    {
        if (!template.StartsWith(TablePrefix, StringComparison.Ordinal))
        {
            foreach (var row in rows)
                session.Out.WriteLine(Template.Render(template, row));
            return ExitCode.Done;
        }
        var columns = template[TablePrefix.Length..].Replace("\\t", "\t", StringComparison.Ordinal).Split('\t');
        var table = new Table([.. columns.Select(c => Field().Replace(c, f => f.Groups[1].Value.ToUpperInvariant()))]);
        foreach (var row in rows)
            table.Add([.. columns.Select(column => Template.Render(column, row))]);
        session.Out.Write(table.Render(0));
        return ExitCode.Done;
    }

    [GeneratedRegex(@"\{\{[^.}]*\.(\w*)[^}]*\}\}")]
    private static partial Regex Field();
}
