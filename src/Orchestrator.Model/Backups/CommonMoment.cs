namespace Orchestrator.Model.Backups;

/// <summary>Finds the last moment of which the volumes of a stack all have a backup.</summary>
public static class CommonMoment
{
    /// <param name="histories">The times of each volume's backups.</param>
    /// <returns>Null if there is none. A volume that is younger than the last backup of another one does not count,
    /// because they have had no chance of a common moment.</returns>
    public static long? FindLast(IEnumerable<IReadOnlyList<long>> histories)
    {
        if (histories.Where(times => times.Count > 0).ToList() is not [_, _, ..] all)
            return null;
        var limitMs = all.Min(times => times.Max());
        var counted = all.FindAll(times => times.Min() <= limitMs);
        return counted.Count < 2 ? null
            : counted.Aggregate<IEnumerable<long>>((common, times) => common.Intersect(times)).Max(ms => (long?)ms);
    }
}
