namespace Orchestrator.Model.Standbys;

/// <summary>Chooses the snapshots from which a group of volumes is restored.</summary>
public static class SnapshotChoice
{
    // A node makes the snapshots for a failover or a restore in turn, while no container uses the volumes.
    private const long TogetherMs = 10_000;

    private const long AheadMs = 10_000;

    /// <summary>Returns whether a snapshot is dated in the future, so that a choice by time would go back too far.
    /// </summary>
    public static bool IsAhead(KeptSnapshot snapshot, long nowMs) =>
        snapshot.Kind.Length == 0 && snapshot.AtMs > nowMs + AheadMs;

    /// <summary>Returns a snapshot for each volume, or null if they have no common one.</summary>
    /// <param name="request">Names a time, or a snapshot of the first volume.</param>
    /// <param name="volumes">The snapshots of each volume, the oldest first.</param>
    public static IReadOnlyList<KeptSnapshot>? Choose(
        RewindVolumeRequest request, IReadOnlyList<IReadOnlyList<KeptSnapshot>> volumes) =>
        (from first in volumes[0].Reverse()
         where request.Snapshot.Length > 0 ? first.Name == request.Snapshot
             : first.Kind.Length == 0 && first.AtMs <= request.AtMs
         select volumes.Select(list => Match(first, list)).OfType<KeptSnapshot>().ToList())
        .FirstOrDefault(matched => matched.Count == volumes.Count);

    private static KeptSnapshot? Match(KeptSnapshot first, IReadOnlyList<KeptSnapshot> list) =>
        first.Kind.Length == 0 ? list.FirstOrDefault(other => other.Name == first.Name)
        : list.Where(other => other.Kind == first.Kind && Math.Abs(other.AtMs - first.AtMs) <= TogetherMs)
            .MinBy(other => Math.Abs(other.AtMs - first.AtMs));
}
