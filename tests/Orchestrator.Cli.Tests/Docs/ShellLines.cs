using System.Text.RegularExpressions;
using Orchestrator.Compose.Values;

namespace Orchestrator.Tests.Docs;

/// <summary>Splits an example of the manual into the commands that a shell would run.</summary>
internal static partial class ShellLines
{
    /// <summary>Returns the lines that a user types. If the example also shows output, these are the lines after a
    /// prompt.</summary>
    public static IEnumerable<(int Number, string Text)> Of(Example example)
    {
        const string prompt = "$ ";
        var typed = example.Language != "console" ? example.Lines
            : from line in example.Lines
              where line.Text.StartsWith(prompt, StringComparison.Ordinal)
              select (line.Number, line.Text[prompt.Length..]);
        var joined = "";
        foreach (var (number, text) in typed)
        {
            joined += text;
            if (joined.EndsWith('\\'))
            {
                joined = joined[..^1];
                continue;
            }
            yield return (number, joined);
            joined = "";
        }
    }

    /// <summary>Splits a line at pipes and similar operators, and removes comments, redirections and
    /// variables.</summary>
    public static IEnumerable<IReadOnlyList<string>> Commands(string line) =>
        from part in Separator().Split(Comment().Replace(line, ""))
        let command = Redirection().Replace(Before().Replace(part, ""), "")
        let words = ShellWords.Split(command) ?? throw new InvalidDataException($"a quote has no end: {line}")
        where words.Count > 0
        select words;

    [GeneratedRegex(@"(^|\s)#.*")]
    private static partial Regex Comment();

    // Matches the operators between commands, unless they are within quotes.
    [GeneratedRegex(
        @"\s*(?:;|&&|\|\||\||&(?=\s|$))\s*"
        + @"(?=(?:[^']*'[^']*')*[^']*$)(?=(?:[^""]*""[^""]*"")*[^""]*$)")]
    private static partial Regex Separator();

    [GeneratedRegex(@"^\s*(sudo\s+|[A-Z_]+=\S*\s+)*")]
    private static partial Regex Before();

    [GeneratedRegex(@"\s\d?[<>]+\s?\S+")]
    private static partial Regex Redirection();
}
