namespace Orchestrator.Control.Rehearsals;

/// <summary>The end of a rehearsal. It has passed if it has neither an error nor an obstacle.</summary>
/// <param name="Error">The reason why it has failed, or null.</param>
/// <param name="Obstacle">The reason why it has come to no verdict, or null.</param>
internal sealed record RehearsalResult(string? Error = null, string? Obstacle = null)
{
    /// <summary>The last lines of the replica that has failed.</summary>
    public IReadOnlyList<string> Log { get; init; } = [];

    public bool HasPassed => Error is null && Obstacle is null;
}
