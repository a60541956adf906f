namespace Orchestrator.Engine.Building;

/// <summary>Chooses the parts of the build cache that a prune removes.</summary>
/// <param name="Unused">Parts that were used within this time stay.</param>
public sealed record CachePrune(TimeSpan Unused)
{
    /// <summary>The space that results of steps may keep. If there is any, cache mounts stay.</summary>
    public long KeepBytes { get; init; }

    /// <summary>True if results stay whose removal would free nothing, because an image has their layer.</summary>
    public bool KeepsShared { get; init; }

    public bool OnlyMounts { get; init; }
}
