using System.Globalization;

namespace Orchestrator.Model.Standbys;

/// <summary>Counts the snapshots of an owner, separately for each run of its agent. A disk that was rolled back lacks
/// the end of a run, however many snapshots follow. No clock is needed for that.</summary>
public static class SnapshotPositions
{
    private const int RunsMost = 16;

    /// <summary>Returns the position after one more snapshot.</summary>
    public static string Advance(string position, string run)
    {
        var runs = Parse(position);
        var count = runs.LastOrDefault().Count + 1;
        return string.Join(',', runs.Where(known => known.Run != run).Append((Run: run, Count: count))
            .TakeLast(RunsMost).Select(each => FormattableString.Invariant($"{each.Run}:{each.Count}")));
    }

    /// <summary>Returns whether files at the first position have all writes up to the second.</summary>
    public static bool Includes(string position, string earlier)
    {
        if (Parse(earlier) is not [.., var wanted])
            return true;
        var runs = Parse(position);
        if (runs.FindIndex(known => known.Run == wanted.Run) is >= 0 and var index)
            return wanted.Count <= runs[index].Count;
        return runs.Count == RunsMost && wanted.Count < runs[0].Count;
    }

    public static string RunOf(string position) => Parse(position).LastOrDefault().Run ?? "";

    /// <summary>Returns only the last run, which is all that <see cref="Includes"/> needs of a copy.</summary>
    public static string EndOf(string position) => position[(position.LastIndexOf(',') + 1)..];

    private static List<(string Run, ulong Count)> Parse(string position)
    {
        var runs = new List<(string, ulong)>();
        foreach (var part in position.Split(',').TakeLast(RunsMost))
            if (part.Split(':') is [{ Length: > 0 } run, var number]
                && ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var count))
                runs.Add((run, count));
        return runs;
    }
}
