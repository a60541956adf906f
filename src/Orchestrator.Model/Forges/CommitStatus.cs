namespace Orchestrator.Model.Forges;

/// <summary>The status of a commit for one stack, in terms that all forges have.</summary>
/// <param name="Run">The run whose state it shows.</param>
/// <param name="Context">The name of the status. A forge keeps the last status of each name.</param>
/// <param name="Description">The forge shows this line to all readers, so it has no private text.</param>
/// <param name="Covered">The runs whose states count as told once the forge has this status.</param>
public sealed record CommitStatus(GitRun Run, string Context, string Description, IReadOnlyList<GitRun> Covered)
{
    /// <summary>The branch of the run's pull request, if it has one. For a fork, it is the request's ref.</summary>
    public string? Branch { get; init; }
}
