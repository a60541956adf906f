using System.CommandLine;

namespace Orchestrator.Cli;

/// <summary>
/// Parses a command line so that the command of a container keeps its words. The parser alone would divide a word such
/// as <c>-ec</c> or <c>--env=A</c> that looks like our options, and would read the file that <c>@name</c> names.
/// </summary>
internal static class CommandWords
{
    public static ParseResult Parse(Command root, string[] arguments)
    {
        var parse = root.Parse(arguments);
        if (Captured(parse) is not [var first, ..])
            return parse;
        var start = Enumerable.Range(1, arguments.Length - 1)
            .FirstOrDefault(i => arguments[i] == first && Captured(root.Parse(arguments[..(i + 1)])).Length > 0);
        return start == 0 || arguments.AsSpan(0, start).Contains("--") ? parse
            : root.Parse([.. arguments[..start], "--", .. arguments[start..]]);
    }

    private static string[] Captured(ParseResult parse) =>
    [
        .. parse.CommandResult.Command.Arguments.Where(argument => argument.CaptureRemainingTokens)
            .SelectMany(argument => parse.GetResult(argument)?.Tokens ?? []).Select(token => token.Value),
    ];
}
