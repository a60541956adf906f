namespace Orchestrator.Model.Forges;

/// <summary>The status of a commit for one stack, in terms that all forges have.</summary>
/// <param name="Run">The run whose state it tells.</param>
/// <param name="Context">The name of the status. A forge keeps the last status of each name.</param>
/// <param name="State">The state to show. It differs from that of the run if an earlier failure still holds.</param>
/// <param name="Description">One short line without private text.</param>
public sealed record CommitStatus(GitRun Run, string Context, GitRunState State, string Description);
