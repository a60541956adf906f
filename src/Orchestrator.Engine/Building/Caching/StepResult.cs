using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Caching;

/// <summary>The result of a step, as the cache keeps it.</summary>
internal sealed record StepResult
{
    /// <summary>The time at which the step ran. A build that uses the cached result puts this time into the image, so
    /// that the image keeps its digest.</summary>
    public required DateTimeOffset Created { get; init; }

    /// <summary>The layer; null: the step changed no files.</summary>
    public Digest? DiffId { get; init; }

    /// <summary>The compressed layer.</summary>
    public Descriptor? Blob { get; init; }

    /// <summary>The size of the unpacked layer.</summary>
    public long Bytes { get; init; }

    /// <summary>The version of the keys, by which results of earlier releases are found and deleted.</summary>
    public string? Version { get; init; }
}
