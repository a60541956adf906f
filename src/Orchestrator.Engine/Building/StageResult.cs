using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>A finished stage, or an image that is the base of one.</summary>
internal sealed record StageResult
{
    public required StageFiles Files { get; init; }

    public CacheFillers Fillers { get; init; } = CacheFillers.None;

    public ExecutionParameters? Config { get; init; }

    public IReadOnlyList<HistoryEntry> History { get; init; } = [];

    /// <summary>
    /// The cache key of each step in <see cref="History"/>. It is an empty text for steps of the base image.
    /// </summary>
    public IReadOnlyList<string> StepKeys { get; init; } = [];

    public required Platform Platform { get; init; }

    public DateTimeOffset? Created { get; init; }

    public string? Author { get; init; }

    /// <summary>The settings after the last instruction of the stage, such as variables; null for an image.</summary>
    public StageEvaluation? Evaluation { get; init; }
}
