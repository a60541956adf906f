namespace Orchestrator.Model.Standbys;

/// <summary>Chooses the older snapshots that a standby fetches. The names of snapshots sort by their time.</summary>
public static class SnapshotHistory
{
    /// <summary>Returns the newest snapshot before a name that the standby lacks, or null. Its parent is the nearest
    /// later one that both nodes have, so that only a few changes travel.</summary>
    public static (string Snapshot, string? Parent)? Next(
        IReadOnlyList<string> own, IReadOnlyList<string> ofStandby, string before)
    {
        var missing = own.Except(ofStandby).Where(name => string.CompareOrdinal(name, before) < 0);
        if (missing.Max(StringComparer.Ordinal) is not { } next)
            return null;
        var common = own.Intersect(ofStandby).Order(StringComparer.Ordinal).ToList();
        return (next, common.Find(name => string.CompareOrdinal(name, next) > 0) ?? common.LastOrDefault());
    }
}
