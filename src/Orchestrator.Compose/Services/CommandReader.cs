using System.Text.RegularExpressions;
using Google.Protobuf.Collections;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Values;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Services;

internal static partial class CommandReader
{
    /// <summary>
    /// Reads a command. Returns true if the file has one. This includes an empty command, because that removes the
    /// command of the image.
    /// </summary>
    public static bool Read(Field field, RepeatedField<string> words)
    {
        if (field.IsList)
            words.AddRange(field.Items().Select(i => i.Text("text") ?? ""));
        else if (field.Text("a command line, or a list of words") is { } line)
            words.AddRange(Split(field, line));
        return true;
    }

    private static IReadOnlyList<string> Split(Field field, string line)
    {
        // A sign within a value, such as that of a URL's query, is meant for the program.
        var outsideValues = Value().Replace(line, value => InnerSign().Replace(value.Value, "_"));
        if (ShellWords.FindOperator(outsideValues) is { } sign)
            field.Refuse(
                $"has {sign} outside of quotes, but no shell runs this command; write [\"sh\", \"-c\", \"...\"] for a "
                + "shell, or put the argument in quotes");
        if (ShellWords.Split(line) is { } words)
        {
            field.Spend((long)words.Count * Budget.ItemBytes);
            return words;
        }
        field.Refuse("has a quote that is not closed; expected a command line in which every quote is closed");
        return [];
    }

    [GeneratedRegex(@"=\S+")]
    private static partial Regex Value();

    [GeneratedRegex("(?<![&;|])[&;|](?=[^&;|])")]
    private static partial Regex InnerSign();
}
