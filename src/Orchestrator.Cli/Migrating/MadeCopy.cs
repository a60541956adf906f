namespace Orchestrator.Cli.Migrating;

/// <param name="Activity">The activity of the stacks that use the data in Docker, at the time of the copy.</param>
/// <param name="Arrival">The cluster's id of the copy, or null if its end was not seen.</param>
internal sealed record MadeCopy(IReadOnlyDictionary<string, string> Activity, string? Arrival)
{
    /// <summary>The hash of the tar, or null if its end was not seen.</summary>
    public string? Hash { get; init; }

    /// <summary>True once a stack with this data was applied, so that the cluster may have written to it.</summary>
    public bool WasApplied { get; init; }
}
