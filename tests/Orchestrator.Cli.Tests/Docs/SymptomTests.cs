using Xunit;

namespace Orchestrator.Tests.Docs;

public sealed class SymptomTests
{
    private const string Heading = "### ";

    /// <summary>Readers search the page for the words that they see, so it must follow a reworded message.</summary>
    [Fact]
    public void Each_symptom_is_a_part_of_a_message()
    {
        var symptoms = Manual.Read("docs/symptoms.md").Split('\n')
            .Where(line => line.StartsWith(Heading, StringComparison.Ordinal)).Select(line => line[Heading.Length..])
            .SelectMany(heading => heading.Split('…', StringSplitOptions.TrimEntries)).ToList();
        var messages = LinesWithText("src", "*.cs").Concat(LinesWithText("deploy", "*.sh")).ToList();

        Assert.NotEmpty(symptoms);
        Assert.All(symptoms, words => Assert.True(messages.Exists(m => m.Contains(words, StringComparison.Ordinal))));
    }

    private static IEnumerable<string> LinesWithText(string directory, string pattern) =>
        Directory.EnumerateFiles(Path.Combine(SourceTree.Root, directory), pattern, SearchOption.AllDirectories)
            .SelectMany(File.ReadLines).Where(line => line.Contains('"', StringComparison.Ordinal));
}
