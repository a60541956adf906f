using System.CommandLine;
using System.Text.RegularExpressions;
using Xunit;

namespace Orchestrator.Tests.Docs;

/// <summary>Checks that orc and orcd accept each of their command lines in the manual.</summary>
public sealed partial class CommandExampleTests
{
    public static TheoryData<string> Pages { get; } = [.. Manual.Pages];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_command_line_is_accepted(string page) => Assert.Empty(
        from example in Manual.Examples.Where(e => e.File == page && e.Language is "sh" or "console")
        from line in ShellLines.Of(example)
        from words in ShellLines.Commands(line.Text)
        where Programs.All.ContainsKey(words[0])
        from error in Programs.All[words[0]].Parse([.. words.Skip(1).Select(WithFile)]).Errors
        select $"{page}:{line.Number}: {error.Message}");

    /// <summary>Commands within a sentence may lack arguments, so the test only checks that they exist.</summary>
    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_command_in_a_sentence_exists(string page) => Assert.Empty(
        from Match code in InlineCommand().Matches(Manual.Read(page))
        let words = code.Groups["words"].Value.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
        let unknown = Unknown(Programs.All[code.Groups["program"].Value], words)
        where unknown is not null
        select $"{page}: {code.Value}: {unknown}");

    [Fact]
    public void Commands_are_found_between_others()
    {
        const string line = "REGISTRY=x sudo orc ps; cat token | orcd agent --token 'a b' >log # orc rm";
        Assert.Equal([["orc", "ps"], ["cat", "token"], ["orcd", "agent", "--token", "a b"]], ShellLines.Commands(line));
    }

    // The parser opens the files in settings such as acme-root=ca.pem, so they are replaced by a file that exists.
    private static string WithFile(string word) =>
        FileOfSetting().Replace(word, Path.Combine(SourceTree.Root, "global.json"));

    // Returns the first word that is not a known command, or null if all commands exist.
    private static string? Unknown(Command command, IEnumerable<string> words)
    {
        foreach (var word in words.TakeWhile(w => !w.StartsWith('-') && !w.Contains('|', StringComparison.Ordinal)))
        {
            if (command.Subcommands.Count == 0)
                return null;
            if (command.Subcommands.FirstOrDefault(c => c.Name == word || c.Aliases.Contains(word)) is not { } next)
                return word;
            command = next;
        }
        return null;
    }

    [GeneratedRegex(@"(?<=^acme-(root=|(eab|dns)=\w+:)).+")]
    private static partial Regex FileOfSetting();

    [GeneratedRegex(@"`(?<program>orcd?) (?<words>[^`]+)`")]
    private static partial Regex InlineCommand();
}
