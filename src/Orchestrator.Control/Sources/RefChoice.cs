using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Semver;

namespace Orchestrator.Control.Sources;

/// <summary>The commit that a source should follow, among the refs of its repository.</summary>
/// <param name="Ancestor">The commit on which it must build, or empty.</param>
internal sealed record RefChoice(string Ref, GitCommit Commit, string Ancestor, GitProblem? Problem = null)
{
    private const string TagPrefix = "refs/tags/";

    private const SemVersionStyles Styles =
        SemVersionStyles.AllowV | SemVersionStyles.OptionalPatch | SemVersionStyles.AllowLeadingZeros;

    public static string? FindError(string tags) => tags.Length == 0 || SemVersionRange.TryParseNpm(tags, out _) ? null
        : $"tags is '{GitRuns.Clean(tags, 100)}'; it must be a range of versions, such as 1.x, ^1.2 or '>=1.2 <3'";

    public static string RefOf(GitSettings settings, GitCommit commit)
    {
        if (commit.Tag.Length > 0)
            return TagPrefix + commit.Tag;
        return settings.Branch.Length > 0 ? $"refs/heads/{settings.Branch}" : "HEAD";
    }

    public static RefChoice Of(GitSource source, IReadOnlyDictionary<string, string> refs) =>
        source.Settings.Tags.Length > 0 ? OfTags(source, refs) : OfBranch(source, refs);

    private static RefChoice OfBranch(GitSource source, IReadOnlyDictionary<string, string> refs)
    {
        var (name, branch) = (RefOf(source.Settings, new GitCommit()), source.Settings.Branch);
        if (refs.GetValueOrDefault(name) is not { } id || !GitRuns.IsCommitId(id))
            return Missing($"the repository has no {(branch.Length > 0 ? $"branch {branch}" : "default branch")}");
        var isFree = source.Head is null || source.Head.Id == id || IsAccepted(source, id);
        return new RefChoice(name, new GitCommit { Id = id }, isFree ? "" : source.Head!.Id);
    }

    private static RefChoice OfTags(GitSource source, IReadOnlyDictionary<string, string> refs)
    {
        var range = SemVersionRange.ParseNpm(source.Settings.Tags);
        var newest = refs.Where(r =>
            r.Key.StartsWith(TagPrefix, StringComparison.Ordinal) && GitRuns.IsCommitId(r.Value))
            .Select(found => new GitCommit { Id = found.Value, Tag = found.Key[TagPrefix.Length..] })
            .Where(commit => VersionOf(commit) is { } version && range.Contains(version))
            .OrderBy(commit => VersionOf(commit)!, SemVersion.SortOrderComparer)
            .ThenBy(commit => commit.Tag == source.Head?.Tag).ThenBy(commit => commit.Tag, StringComparer.Ordinal)
            .LastOrDefault();
        if (newest is null)
            return Missing($"the repository has no tag in the range '{source.Settings.Tags}'");
        return new RefChoice(TagPrefix + newest.Tag, newest, "", FindRewrite(source, newest));
    }

    // Versions need not build on each other, but a released one must neither move nor vanish.
    private static GitProblem? FindRewrite(GitSource source, GitCommit next)
    {
        if (source.Head is not { } head || head.Id == next.Id || IsAccepted(source, next.Id)
            || VersionOf(head) is not { } old || VersionOf(next)!.CompareSortOrderTo(old) > 0)
            return null;
        return new GitProblem
        {
            Kind = GitProblemKind.Rewritten, Detail = next.Id,
            Message = head.Tag == next.Tag
                ? $"tag {head.Tag} was moved from commit {GitRuns.Shorten(head.Id)} to {GitRuns.Shorten(next.Id)}"
                : $"tag {head.Tag} was deleted, so the stacks would return to {next.Tag}",
        };
    }

    private static bool IsAccepted(GitSource source, string id) => source.Accepted == SourceChanges.AnyCommit
        || (source.Accepted.Length > 0 && id.StartsWith(source.Accepted, StringComparison.Ordinal));

    private static SemVersion? VersionOf(GitCommit commit) =>
        SemVersion.TryParse(commit.Tag, Styles, out var version, 100)
            ? version.WithMetadata(version.MetadataIdentifiers.Select(part => PadNumber(part.Value))) : null;

    // The parts after "+" are compared as text, but build 10 must follow build 9.
    private static string PadNumber(string part) => part.All(char.IsAsciiDigit) ? part.PadLeft(20, '0') : part;

    private static RefChoice Missing(string message) =>
        new RefChoice("", new GitCommit(), "", new GitProblem { Kind = GitProblemKind.NoRef, Message = message });
}
