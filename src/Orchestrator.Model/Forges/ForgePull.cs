namespace Orchestrator.Model.Forges;

/// <summary>A pull request as its forge describes it.</summary>
/// <param name="Pull">The facts that a source keeps.</param>
/// <param name="Target">The branch into which it shall be merged.</param>
/// <param name="IsOpen">False only if the forge calls it closed or merged.</param>
public sealed record ForgePull(GitPull Pull, string Target, bool IsOpen)
{
    /// <summary>The name of the author, if that is a program.</summary>
    public string Bot { get; init; } = "";

    /// <summary>A recent commit of the target, if the forge names one.</summary>
    public string Tip { get; init; } = "";

    /// <summary>A bot commits the releases of strangers, so its request counts as a fork unless it is trusted.
    /// </summary>
    public ForgePull JudgedBy(GitSettings settings) =>
        Bot.Length == 0 || settings.PreviewBots.Contains(Bot, StringComparer.OrdinalIgnoreCase) ? this
            : this with { Pull = new GitPull(Pull) { IsFork = true } };

    public ForgePull WithBase(string commit) => this with { Pull = new GitPull(Pull) { Base = commit } };

    public bool GetsPreviews(GitSettings settings) => IsOpen && (!Pull.IsFork || settings.PreviewsForks)
        && (settings.Branch.Length == 0 || settings.Branch == Target);
}
