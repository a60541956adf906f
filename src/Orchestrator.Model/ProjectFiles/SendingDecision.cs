namespace Orchestrator.Model.ProjectFiles;

/// <summary>The outcome for one path that a client offers.</summary>
/// <param name="Files">The files that its mounts get; null if they use the nodes' paths alone.</param>
/// <param name="Warnings">Tell the user where the files of the client are not used.</param>
/// <param name="Error">The reason why the stack cannot be applied, or null.</param>
public sealed record SendingDecision(SentFiles? Files, IReadOnlyList<string> Warnings, string? Error = null)
{
    /// <summary>The lines of a plan for the files of a writable directory.</summary>
    public IReadOnlyList<string> Edits { get; init; } = [];

    /// <summary>Has the meaning of <see cref="ProjectAnswer.Awaited"/>.</summary>
    public IReadOnlyList<string> Awaited { get; init; } = [];

    /// <summary>Has the meaning of <see cref="ProjectAnswer.Missed"/>.</summary>
    public Dictionary<string, string> Missed { get; init; } = [];

    /// <summary>Those of the warnings which say that an edit does not arrive.</summary>
    public IReadOnlyList<string> Stuck { get; init; } = [];

    /// <summary>The sources within a writable directory that get no files.</summary>
    public IReadOnlyList<string> Skipped { get; init; } = [];
}
