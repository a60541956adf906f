using Orchestrator.Model.Sources;

namespace Orchestrator.Model.Forges;

/// <summary>Words the problem of a source whose forge does not list its pull requests.</summary>
public static class PullFailures
{
    public const string Part = "pulls";

    /// <summary>Returns null without a failure, or if the source's own problem has the same cause.</summary>
    public static Finding? ToFinding(GitSource source, StatusFailure? failure)
    {
        if (failure is null || failure.RepeatsProblemOf(source))
            return null;
        var set = $"orc git set {source.Name}";
        var remedy = failure is { Fault: StatusFault.Token } or { IsNotFound: true }
            ? $"give it a token that may read the pull requests of this repository: `{set} --token-file FILE`"
            : failure.AdviseOnAddress(set);
        return SourceFindings.Of(
            source, Part, $"its pull requests cannot be listed, so their previews stay as they are: {failure.Reason}",
            remedy);
    }
}
