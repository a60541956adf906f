using Orchestrator.Model.Sources;

namespace Orchestrator.Model.Forges;

/// <summary>The reason why a forge has not taken a status.</summary>
/// <param name="Fault">The kind of the reason.</param>
/// <param name="Reason">The words for users, without the token.</param>
/// <param name="AskedPause">The time for which the forge wants no further request.</param>
public sealed record StatusFailure(StatusFault Fault, string Reason, TimeSpan AskedPause = default)
{
    public const string Part = "status";

    /// <summary>True if the forge has answered with 404.</summary>
    public bool IsNotFound { get; init; }

    /// <summary>Returns null if the answer means that the forge has the status.</summary>
    /// <param name="status">The HTTP status.</param>
    /// <param name="reason">The status and the start of the body.</param>
    /// <param name="askedPause">The pause of a rate limit, or null if the answer names none.</param>
    public static StatusFailure? Of(int status, string reason, TimeSpan? askedPause)
    {
        // GitLab refuses a state that the status has already.
        if (status is >= 200 and < 300
            || (status == 400 && reason.Contains("Cannot transition status", StringComparison.Ordinal)))
            return null;
        var fault = status switch
        {
            // GitHub reports its rate limits as 403.
            403 when askedPause is not null || reason.Contains("rate limit", StringComparison.Ordinal) =>
                StatusFault.Down,
            401 or 403 => StatusFault.Token,
            < 400 or 405 or 410 => StatusFault.Address,
            408 or 409 or 429 or > 500 => StatusFault.Down,
            _ => StatusFault.Commit,
        };
        return new StatusFailure(fault, $"the forge answers with {reason}", askedPause ?? TimeSpan.Zero)
        {
            IsNotFound = status == 404,
        };
    }

    /// <summary>Returns null if the source's own problem has the same cause, so that users get only one.</summary>
    public Finding? ToFinding(GitSource source)
    {
        if (RepeatsProblemOf(source))
            return null;
        var set = $"orc git set {source.Name}";
        var remedy = Fault switch
        {
            StatusFault.Token or StatusFault.Commit =>
                $"give it a token that may write statuses in this repository: `{set} --token-file FILE`",
            StatusFault.Branch =>
                $"give it a token with the scope api, and the role Maintainer for a protected branch: `{set} "
                + "--token-file FILE`",
            _ => AdviseOnAddress(set),
        };
        return SourceFindings.Of(
            source, Part, $"its commits get no status: {Reason}",
            $"{remedy}; `{set} --forge none` turns statuses off");
    }

    internal bool RepeatsProblemOf(GitSource source) =>
        (source.Problem?.Kind, Fault) is (GitProblemKind.Unreachable, StatusFault.Down)
        || (GitUrl.Parse(source.Settings.Url) is { IsSsh: false } && source.Problem?.Kind == GitProblemKind.Denied);

    internal string AdviseOnAddress(string set) => Fault switch
    {
        StatusFault.Address => $"if the repository has moved, run `{set} --url URL`; otherwise name the forge: "
            + $"`{set} --forge github|gitlab|gitea --forge-url URL`",
        StatusFault.PlainHttp => $"run `{set} --forge-url URL` with HTTPS, or `{set} --allow-http`",
        _ => $"the cluster tries again; if the forge has another address, run `{set} --forge-url URL`",
    };
}
