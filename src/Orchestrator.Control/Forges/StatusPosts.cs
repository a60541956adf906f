using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Forges;

namespace Orchestrator.Control.Forges;

/// <summary>Makes the requests by which a forge learns one status.</summary>
/// <param name="link">The address of the run or of its preview, or empty.</param>
internal sealed class StatusPosts(ForgeSite site, GitSettings settings, CommitStatus status, string link)
{
    private bool IsGitLab => site.Kind == Forge.Gitlab;

    /// <summary>Returns the requests in their order.</summary>
    public IEnumerable<(string Url, JsonObject Body)> List()
    {
        // GitLab makes a status a job of the request's pipeline, where it decides whether the request may be merged.
        if (IsGitLab && status.Run.Pull is { } pull && !settings.PreviewsPostStatuses)
            return status.Run.State is GitRunState.Succeeded or GitRunState.Failed
                ? [(site.NotesUrl(pull.Number), Note())] : [];
        var url = site.StatusUrl(status.Run.Commit.Id);
        // GitLab keeps the first text of a pending status.
        return IsGitLab && status.Run.State == GitRunState.AwaitsApproval
            ? [(url, StatusOf(GitRunState.Skipped)), (url, StatusOf(status.Run.State))]
            : [(url, StatusOf(status.Run.State))];
    }

    // The description may quote a stranger's text. As code, it mentions nobody and is no quick action.
    private JsonObject Note() => new JsonObject
    {
        ["body"] = $"`{status.Context}` at {status.Run.Commit.Id}: `{status.Description.Replace('`', '\'')}`"
            + (link.Length > 0 ? $" <{link}>" : ""),
    };

    private JsonObject StatusOf(GitRunState state)
    {
        var body = new JsonObject
        {
            ["state"] = site.WordOf(state), [IsGitLab ? "name" : "context"] = status.Context,
            ["description"] = status.Description,
        };
        if (link.Length > 0)
            body["target_url"] = link;
        // GitLab would otherwise choose any branch that has the commit.
        var name = status.Run.Commit.Tag is { Length: > 0 } tag ? tag : status.Branch ?? settings.Branch;
        if (IsGitLab && name.Length > 0)
            body["ref"] = name;
        return body;
    }
}
