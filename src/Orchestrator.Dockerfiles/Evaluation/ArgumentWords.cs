using Orchestrator.Dockerfiles.Parsing;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>Reads the names and values of ARG, ENV and LABEL. Variables in the values, such as `$TAG`, are replaced
/// later.</summary>
internal static class ArgumentWords
{
    /// <summary>Reads the names and default values of ARG. A name without a value has null.</summary>
    public static IEnumerable<KeyValuePair<string, string?>> Read(Instruction arg, char escape) =>
        RawWords.Split(arg.Value, escape).Select(word => Divide(word) is var (name, value)
            ? KeyValuePair.Create(Named("ARG", name, word), (string?)value)
            : KeyValuePair.Create(word, (string?)null));

    /// <summary>Reads the names and values of ENV or LABEL: NAME=VALUE pairs, or the older form NAME VALUE.</summary>
    public static IReadOnlyList<KeyValuePair<string, string>> ReadPairs(Instruction instruction, char escape)
    {
        var words = RawWords.Split(instruction.Value, escape);
        if (words[0].Contains('=', StringComparison.Ordinal))
            return [.. words.Select(w => Divide(w) ?? throw new FormatException(
                $"{instruction.Name} needs NAME=VALUE, not \"{w}\"{CommentHint(w)}"))];
        var end = instruction.Value.AsSpan().IndexOfAny(" \t\v\f\r");
        return end > 0 ? [new(instruction.Value[..end], instruction.Value[end..].Trim())]
            : throw new FormatException($"{instruction.Name} needs NAME=VALUE, not \"{instruction.Value}\"");

        KeyValuePair<string, string>? Divide(string word) => ArgumentWords.Divide(word) is var (name, value)
            ? KeyValuePair.Create(Named(instruction.Name, name, word), value) : null;
    }

    /// <summary>Returns a hint for an error message if the word begins with "#". Dockerfiles have no comments after an
    /// instruction.</summary>
    public static string CommentHint(string word) =>
        word.StartsWith('#') ? "; a comment needs a line of its own" : "";

    private static (string Name, string Value)? Divide(string word) =>
        word.IndexOf('=', StringComparison.Ordinal) is >= 0 and var at ? (word[..at], word[(at + 1)..]) : null;

    private static string Named(string instruction, string name, string word) =>
        name.Length > 0 ? name : throw new FormatException($"{instruction} needs a name, not \"{word}\"");
}
