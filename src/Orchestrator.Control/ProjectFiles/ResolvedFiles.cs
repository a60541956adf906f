using Orchestrator.Model;

namespace Orchestrator.Control.ProjectFiles;

/// <summary>The outcome for all paths that a client offers.</summary>
internal sealed class ResolvedFiles
{
    /// <summary>The encrypted files that are not yet in the state.</summary>
    public List<Secret> Contents { get; } = [];

    public List<string> Warnings { get; } = [];

    public ProjectAnswer Answer { get; } = new();
}
