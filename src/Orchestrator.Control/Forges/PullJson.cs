using System.Text.Json;
using System.Text.RegularExpressions;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Model.Sources;

namespace Orchestrator.Control.Forges;

/// <summary>Reads pull requests. One counts as a fork unless the forge says that it is none.</summary>
internal static partial class PullJson
{
    private const int TextMost = 100;

    /// <exception cref="JsonException">The answer is no list of requests.</exception>
    public static List<ForgePull> ReadList(ForgeSite site, JsonElement list) => list.ValueKind == JsonValueKind.Array
        ? [.. list.EnumerateArray().Select(item => Read(site, item))] : throw new JsonException("it is no list");

    /// <exception cref="JsonException">The answer is no request.</exception>
    public static ForgePull Read(ForgeSite site, JsonElement item)
    {
        var isGitLab = site.Kind == Forge.Gitlab;
        if (NumberAt(item, isGitLab ? "iid" : "number") is not (> 0 and <= int.MaxValue and var number))
            throw new JsonException("a request has no number");
        var pull = isGitLab ? ReadGitLab(item) : ReadGitHub(item);
        (pull.Number, pull.Title) = ((int)number, GitRuns.Clean(TextAt(item, "title"), TextMost));
        (pull.Ref, pull.Url) = (site.PullRef(pull.Number), site.PullPage(pull.Number));
        pull.Branch = GitRuns.Clean(pull.Branch, TextMost);
        return new ForgePull(
            pull, TextAt(item, isGitLab ? "target_branch" : "base.ref"),
            TextAt(item, "state") is not ("closed" or "merged"))
        {
            Bot = BotIn(item, isGitLab), Tip = CommitAt(item, "base.sha"),
        };
    }

    public static string ReadMergeBase(JsonElement comparison) => CommitAt(comparison, "merge_base_commit.sha");

    // Only GitHub marks all of its bots, so the usual names count, too.
    private static string BotIn(JsonElement item, bool isGitLab)
    {
        var name = GitRuns.Clean(TextAt(item, isGitLab ? "author.username" : "user.login"), TextMost);
        var isMarked = TextAt(item, "user.type") == "Bot" || Find(item, "author.bot").ValueKind == JsonValueKind.True;
        return isMarked || BotName().IsMatch(name) ? name : "";
    }

    // With AGit, anybody who may read pushes a request to Gitea's repository itself. Such a request has no branch.
    private static GitPull ReadGitHub(JsonElement item) => new GitPull
    {
        Branch = TextAt(item, "head.ref"), Commit = CommitAt(item, "head.sha"),
        Base = CommitAt(item, "merge_base"),
        IsFork = Differ(item, "head.repo.id", "base.repo.id") || TextAt(item, "head.label").Length == 0
            || TextAt(item, "head.ref").StartsWith("refs/", StringComparison.Ordinal),
    };

    private static GitPull ReadGitLab(JsonElement item) => new GitPull
    {
        Branch = TextAt(item, "source_branch"), Commit = CommitAt(item, "sha"),
        Base = CommitAt(item, "diff_refs.base_sha"), IsFork = Differ(item, "source_project_id", "target_project_id"),
    };

    private static bool Differ(JsonElement item, string one, string other) =>
        NumberAt(item, one) is not (> 0 and var id) || id != NumberAt(item, other);

    private static string CommitAt(JsonElement item, string path) =>
        TextAt(item, path) is var id && GitRuns.IsCommitId(id) ? id : "";

    private static long NumberAt(JsonElement item, string path) =>
        Find(item, path) is { ValueKind: JsonValueKind.Number } found && found.TryGetInt64(out var number) ? number : 0;

    private static string TextAt(JsonElement item, string path)
    {
        try
        {
            return Find(item, path) is { ValueKind: JsonValueKind.String } found ? found.GetString()! : "";
        }
        catch (InvalidOperationException)
        {
            // A title that is no valid Unicode must not hide the other requests.
            return "";
        }
    }

    private static JsonElement Find(JsonElement item, string path) => path.Split('.').Aggregate(item, (outer, name) =>
        outer.ValueKind == JsonValueKind.Object && outer.TryGetProperty(name, out var inner) ? inner : default);

    [GeneratedRegex(
        @"(^|[-_\[])(bot|dependabot|renovate|service_account)([-_\]]|\z)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex BotName();
}
