using System.CommandLine;
using System.CommandLine.Parsing;

namespace Orchestrator.Cli;

/// <summary>Finds the flags that the parser takes for names, because their command does not know them. Without this
/// check, a command would act on the real names before it fails on such a one.</summary>
internal static class UnknownFlags
{
    private static readonly string[] PathArguments =
        ["FILE", "file", "ARCHIVE", "ROOTFS", "SOURCE", "TARGET", "CONTEXT"];

    /// <summary>Drops the words by which other tools skip a question, if they stand in a list beside real names.
    /// Scripts have these words, and they gain no meaning here.</summary>
    public static string[] DropHarmless(Command root, string[] words, ParseResult parse)
    {
        var lists = parse.CommandResult.Command.Arguments
            .Where(argument => argument is { Arity.MaximumNumberOfValues: > 1, CaptureRemainingTokens: false })
            .Select(argument => TokensOf(parse, argument).Select(token => token.Value).ToList());
        if (!lists.Any(names => names.Exists(IsHarmless) && !names.TrueForAll(IsHarmless)))
            return words;
        var dropped = FindPlaces(root, words, parse).Where(place => IsHarmless(words[place])).ToList();
        return [.. words.Where((_, place) => !dropped.Contains(place))];
    }

    /// <summary>Returns the first unknown flag without its value, which may be a password. Otherwise null.</summary>
    public static string? Find(Command root, string[] words, ParseResult parse)
    {
        var afterDashes = parse.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).ToList();
        var names = NamesOf(parse).Where(name => !afterDashes.Exists(token => ReferenceEquals(token, name)));
        return names.FirstOrDefault(name => IsFlag(name.Value))?.Value.Split('=')[0]
            ?? FindPlaces(root, words, parse).Select(place => words[place]).FirstOrDefault();
    }

    // The parser also makes a name of the rest of a word, such as x in `-fx` or no in `--wait=no`. Its tokens do not
    // tell their word, so a word is to blame if the line has one more name with it than without it.
    private static IEnumerable<int> FindPlaces(Command root, string[] words, ParseResult parse)
    {
        var names = NamesOf(parse).Select(name => name.Value).ToList();
        int CountNames(int length) => NamesOf(root.Parse(words[..length])).Count();
        return Enumerable.Range(0, words.Length).TakeWhile(place => words[place] != "--").Where(place =>
            IsFlag(words[place]) && names.Exists(name => words[place].EndsWith(name, StringComparison.Ordinal))
            && CountNames(place + 1) > CountNames(place));
    }

    private static IEnumerable<Token> NamesOf(ParseResult parse) =>
        parse.CommandResult.Command.Arguments.SelectMany(argument => argument switch
        {
            // With --service, no image comes before the container's command.
            { CaptureRemainingTokens: true } => TokensOf(parse, argument).Take(RunsAsService(parse) ? 0 : 1),
            Argument<int> or Argument<int?> => TokensOf(parse, argument).Where(t => !int.TryParse(t.Value, out _)),
            NewFileArgument => TokensOf(parse, argument).Where(t => HasTwoDashes(t.Value) && !IsPath(t.Value)),
            _ when PathArguments.Contains(argument.Name) => TokensOf(parse, argument).Where(t => !IsPath(t.Value)),
            _ => TokensOf(parse, argument),
        });

    // Scripts pass files whose names begin with a dash, and no flag has a dot or a slash in its name.
    private static bool IsPath(string word) => Path.Exists(word) || word.Split('=')[0].AsSpan().ContainsAny('.', '/');

    private static bool RunsAsService(ParseResult parse) => parse.CommandResult.Children.OfType<OptionResult>()
        .Any(result => result is { Option.Name: "--service", Implicit: false });

    private static IReadOnlyList<Token> TokensOf(ParseResult parse, Argument argument) =>
        parse.GetResult(argument)?.Tokens ?? [];

    private static bool IsFlag(string word) => word is ['-', _, ..] and not "--";

    private static bool HasTwoDashes(string word) => word.StartsWith("--", StringComparison.Ordinal);

    private static bool IsHarmless(string word) => word is "-f" or "--force" or "-y" or "--yes";
}
