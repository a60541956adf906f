using System.CommandLine;
using System.Text;

namespace Orchestrator.Tests.Docs;

/// <summary>Writes docs/reference/cli.md from the definitions of the commands.</summary>
internal static class CommandPage
{
    private const int LevelsMost = 4, WidthMost = 120;

    public static string Write(IReadOnlyDictionary<string, Command> programs)
    {
        var page = new StringBuilder("""
            # Commands

            All commands and flags of `orc` and `orcd`. `make docs` writes this page from the programs.

            """);
        foreach (var (name, root) in programs)
        {
            page.Append($"\n## {name}\n\n{Prose(root)}\n");
            AppendFlags(page, root);
            foreach (var command in root.Subcommands.Where(c => !c.Hidden))
                Append(page, command, name, 3);
        }
        return page.ToString().ReplaceLineEndings("\n");
    }

    private static void Append(StringBuilder page, Command command, string before, int level)
    {
        var path = $"{before} {command.Name}";
        page.Append($"\n{new string('#', Math.Min(level, LevelsMost))} {path}\n\n{Prose(command)}\n");
        if (command.Aliases.Where(a => a != command.Name).ToList() is { Count: > 0 } aliases)
            page.Append($"\nAlso: {string.Join(", ", aliases.Select(a => $"`{before} {a}`"))}\n");
        if (command.Arguments.Count > 0)
            page.Append($"\n```text\n{path}{string.Concat(command.Arguments.Select(Usage))}\n```\n");
        AppendFlags(page, command);
        foreach (var inner in command.Subcommands.Where(c => !c.Hidden))
            Append(page, inner, path, level + 1);
    }

    private static string Usage(Argument argument) =>
        argument.Arity.MinimumNumberOfValues == 0 ? $" [{Name(argument)}]" : $" {Name(argument)}";

    private static void AppendFlags(StringBuilder page, Command command)
    {
        var arguments = command.Arguments.Where(a => a.Description is { Length: > 0 }).Select(Row);
        var options = command.Options.Where(o => !o.Hidden && o.Name is not ("--help" or "--version")).Select(Row);
        var rows = string.Concat(arguments.Concat(options));
        if (rows.Length > 0)
            page.Append($"\n| | meaning |\n|---|---|\n{rows}");
    }

    private static string Row(Argument argument) =>
        $"| `{Cell(Name(argument))}` | {Cell(argument.Description)} |\n";

    private static string Row(Option option)
    {
        var all = option.Aliases.Append(option.Name).Distinct().OrderBy(n => n.Length);
        var names = string.Join(", ", all.Select(Code));
        var value = option.HelpName is { Length: > 0 } help ? $" `{Cell(help)}`" : "";
        return $"| {names}{value} | {Cell(option.Description)} |\n";
    }

    private static string Code(string name) => $"`{name}`";

    private static string Name(Argument argument) => argument.HelpName ?? argument.Name;

    // Wraps the description to the width of the manual's other pages.
    private static string Prose(Symbol symbol)
    {
        var text = new StringBuilder();
        foreach (var paragraph in (symbol.Description ?? "").ReplaceLineEndings("\n").Split("\n\n"))
        {
            var width = 0;
            foreach (var word in paragraph.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            {
                var isNext = width > 0 && width + 1 + word.Length <= WidthMost;
                text.Append(isNext ? " " : width > 0 ? "\n" : "").Append(word);
                width = word.Length + (isNext ? width + 1 : 0);
            }
            text.Append("\n\n");
        }
        return text.ToString().TrimEnd();
    }

    // In a Markdown table, a bar ends the cell, even within code.
    private static string Cell(string? text) =>
        (text ?? "").ReplaceLineEndings(" ").Replace("|", "\\|", StringComparison.Ordinal);
}
