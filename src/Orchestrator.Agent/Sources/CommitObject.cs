using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Model;

namespace Orchestrator.Agent.Sources;

/// <param name="Seconds">The time of the commit since 1970.</param>
internal sealed partial record CommitObject(GitCommit Commit, IReadOnlyList<string> Parents, long Seconds)
{
    private const int TextCharsMost = 1000;

    /// <summary>Parses the output of `git cat-file commit`.</summary>
    public static CommitObject Parse(string id, string text)
    {
        var parts = text.Split("\n\n", 2);
        var headers = parts[0].Split('\n').Select(line => line.Split(' ', 2)).Where(words => words.Length == 2)
            .ToLookup(words => words[0], words => words[1]);
        var author = Signature().Match(headers["author"].FirstOrDefault("")).Groups[1].Value;
        var time = Signature().Match(headers["committer"].FirstOrDefault("")).Groups[2].Value;
        var subject = parts[1..].FirstOrDefault("").TrimStart().Split('\n', 2)[0].TrimEnd();
        return new CommitObject(
            new GitCommit { Id = id, Author = Cut(author), Subject = Cut(subject) }, [.. headers["parent"]],
            uint.TryParse(time, CultureInfo.InvariantCulture, out var seconds) ? seconds : 0);
    }

    private static string Cut(string text) => text[..Math.Min(text.Length, TextCharsMost)];

    [GeneratedRegex("^([^>]*>) *([0-9]*)")]
    private static partial Regex Signature();
}
