using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>Tells which previews belong to pull requests, and what their runs may do.</summary>
public static class PullPreviews
{
    public static HashSet<int> NumbersOf(ClusterState state, GitSource source) =>
        [.. Of(state.Stacks.Values, source).Select(pull => pull.Number)];

    internal static List<GitPullOrigin> Of(IEnumerable<Stack> stacks, GitSource source) =>
    [
        .. stacks.Select(stack => stack.Preview?.Pull).OfType<GitPullOrigin>()
            .Where(pull => pull.SourceId == source.Id),
    ];

    /// <summary>A preview that somebody else has made may have data, which the request must not get.</summary>
    internal static string? FindObstacle(Draft draft, GitPullOrigin pull) =>
        draft.Stack(pull.Stack) is { } known && !pull.Equals(known.Preview?.Pull)
            ? $"the preview {pull.Stack} belongs to somebody else; run `orc preview rm {pull.Stack}`, and then "
                + $"`orc git deploy {pull.Stack}`"
            : null;

    /// <summary>Marks the run of a preview as applied. Its token may do nothing else to any stack.</summary>
    internal static Refusal? NoteApply(Draft draft, GitOrigin origin, Operation operation)
    {
        var stack = origin.Pull.Stack;
        if (operation.PutStack is not { Reverts: false } put || put.Spec.Name != stack
            || !origin.Pull.Equals(put.Origin?.Pull) || !draft.Sources.TryGetValue(origin.Source, out var source))
            return Refuse.Forbidden($"this run may only apply the preview {stack}");
        var edit = new SourceEdit(draft, source);
        if (edit.Source.FindRun(origin.Run) is not { State: GitRunState.Deploying, AppliedRevision: 0 } run)
            return Refuse.Conflict($"run {origin.Run} has applied the preview {stack} already");
        if (source.FindStack(origin.Pull.Parent)?.IsDeployable() != true)
            return Refuse.Forbidden($"stack {origin.Pull.Parent} does not follow the source any more");
        if ((edit.Owner.FindObstacle(source.Settings, origin.Pull.Parent) ?? FindObstacle(draft, origin.Pull))
            is { } obstacle)
            return Refuse.Forbidden(obstacle);
        run.AppliedRevision = draft.Revision;
        return edit.Save();
    }
}
