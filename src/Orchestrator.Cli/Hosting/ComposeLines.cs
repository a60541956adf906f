using System.Text.RegularExpressions;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Stacks;

namespace Orchestrator.Cli.Hosting;

/// <summary>Reads a command line as Docker Compose would.</summary>
internal static partial class ComposeLines
{
    private static readonly string[] ProjectFlags =
        ["-f", "--file", "-p", "--project-name", "--profile", "--env-file", "--project-directory"];

    private static readonly string[] OtherFlags = ["--context", "-o", "--output", "--ansi", "--parallel", "--progress"];

    /// <summary>Moves the flags of the project behind <c>up</c>, <c>down</c>, <c>apply</c> and <c>plan</c>, and
    /// <c>--dry-run</c> behind each verb of Compose.</summary>
    public static string[] Reorder(string[] words)
    {
        var first = SkipFlags(words, 0);
        if (words.ElementAtOrDefault(first) is "up" or "down" or "apply" or "plan")
            return [words[first], .. words[..first], .. words[(first + 1)..]];
        var verb = SkipFlags(words, first + 1);
        return words.ElementAtOrDefault(first) != "compose" || verb >= words.Length ? words
            : [.. words[..(verb + 1)].OrderBy(word => word.Split('=')[0] == "--dry-run"), .. words[(verb + 1)..]];
    }

    /// <summary>Returns the line with <c>compose</c> in it, if that is valid and fits the project's files.</summary>
    public static (string Purpose, string Command)? FindMeant(Shell shell, string[] words)
    {
        var other = new Shell(shell.Streams, _ => throw new InvalidOperationException())
        {
            Directory = shell.Directory,
        };
        var (parse, unknownFlag) = CommandWords.Parse(CommandTree.Build(other, "compose"), ["compose", .. words]);
        var verb = parse.CommandResult.Command;
        if (unknownFlag is not null || parse.Errors.Count > 0 || verb.Name is "compose" or "up" or "down"
            || words.Contains("-"))
            return null;
        using var session = other.OpenSession(null, json: false);
        var named = verb.Arguments.Where(argument => argument.Name.StartsWith("SERVICE", StringComparison.Ordinal))
            .SelectMany(argument => (parse.GetResult(argument)?.Tokens ?? [])
                .Take(argument.CaptureRemainingTokens ? 1 : int.MaxValue));
        return new ComposeOptions().FindServices(session, parse) is { } known
            && named.All(token => known.Contains(token.Value.Split('=')[0]))
                ? ("to do that in this project", $"orc compose {string.Join(' ', words.Select(Show))}") : null;
    }

    /// <summary>Returns why a cluster has no such verb of Compose, or null.</summary>
    public static string? FindRefusal(string verb) => verb switch
    {
        "watch" => "the nodes do not see this machine's files; repeat `orc compose up -d --build` after an edit",
        "pause" or "unpause" => "the cluster would take a paused replica for a failed one; use `stop` and `start`",
        "publish" => "the cluster takes files from you or from Git, and not from a registry; use `orc git add`",
        "attach" => "the replicas of a service come and go; use `orc compose logs -f` or `exec`",
        "commit" or "export" => "the own files of a replica do not last; use `orc compose build` or `cp`",
        _ => null,
    };

    private static int SkipFlags(string[] words, int place)
    {
        while (place < words.Length && words[place] is ['-', _, ..] flag)
            place += ProjectFlags.Contains(flag) || OtherFlags.Contains(flag) ? 2 : 1;
        return place;
    }

    // Messages end up in logs, so a value that looks like a password is left out.
    private static string Show(string word)
    {
        var shown = Password().Replace(Text.OneLine(word), "...");
        return PlainWord().IsMatch(shown) ? shown : $"'{shown.Replace("'", "'\\''", StringComparison.Ordinal)}'";
    }

    [GeneratedRegex(@"(?i)(?<=(pass|pwd|secret|token|key)\w*=).+|(?<=://[^/:@]*:)[^/@]+(?=@)|(?<=(^| )-p)[^ =]{3,}")]
    private static partial Regex Password();

    [GeneratedRegex(@"^[\w@%+=:,./-]+$")]
    private static partial Regex PlainWord();
}
