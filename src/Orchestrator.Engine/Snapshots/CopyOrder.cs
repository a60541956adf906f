using Orchestrator.Engine.Archives;

namespace Orchestrator.Engine.Snapshots;

/// <summary>One volume that <see cref="LocalCopies"/> copies.</summary>
/// <param name="Name">The volume, or the path of a bind mount.</param>
/// <param name="Arrival">The arrival that the volume must have.</param>
/// <param name="NewArrival">The name of the copy, if it becomes an arrival.</param>
/// <param name="Snapshot">The snapshot that is cloned in place of the present files, or an empty text.</param>
public sealed record CopyOrder(string Name, string Arrival, string NewArrival, string Snapshot = "")
{
    /// <summary>If it is set, the copy may lack these files, so it serves only for a backup.</summary>
    public KnownFiles? Known { get; init; }
}
