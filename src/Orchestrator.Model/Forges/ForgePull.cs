namespace Orchestrator.Model.Forges;

/// <summary>A pull request as its forge describes it.</summary>
/// <param name="Pull">The facts that a source keeps.</param>
/// <param name="Target">The branch into which it shall be merged.</param>
/// <param name="IsOpen">False only if the forge calls it closed or merged.</param>
public sealed record ForgePull(GitPull Pull, string Target, bool IsOpen)
{
    public bool GetsPreviews(GitSettings settings) => IsOpen && (!Pull.IsFork || settings.PreviewsForks)
        && (settings.Branch.Length == 0 || settings.Branch == Target);
}
