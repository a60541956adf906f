using Orchestrator.Model.State;

namespace Orchestrator.Model.Rehearsals;

/// <summary>A rehearsal has the secrets and the data of production, so only roles on its parent count for it.</summary>
public static class RehearsalRights
{
    /// <summary>Returns the right and the stack that a caller needs for using a right on a stack.</summary>
    public static (Right Right, string Stack) Needed(ClusterState state, Right right, string stack) =>
        (state.Stacks.GetValueOrDefault(stack)?.PreviewData?.Rehearsal, right) switch
        {
            (null or RehearsalKind.None, _) => (right, stack),
            (_, Right.View) or (RehearsalKind.Release, Right.Logs) => (right, PreviewNames.RootOf(stack)),
            _ => (Right.Own, PreviewNames.RootOf(stack)),
        };
}
