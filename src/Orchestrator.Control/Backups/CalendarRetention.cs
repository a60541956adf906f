using System.Globalization;

namespace Orchestrator.Control.Backups;

/// <summary>Chooses the moments that stay for weeks and months, as restic does for one volume. For a set of volumes,
/// all get the same moments, because a restore needs each of them.</summary>
internal sealed class CalendarRetention(int weeks, int months)
{
    /// <param name="histories">The times of the backups of each volume, newest first.</param>
    public HashSet<DateTimeOffset> Choose(IReadOnlyList<IReadOnlyList<DateTimeOffset>> histories) =>
        [.. Choose(histories, weeks, WeekOf), .. Choose(histories, months, MonthOf)];

    private static List<DateTimeOffset> Choose(
        IReadOnlyList<IReadOnlyList<DateTimeOffset>> histories, int count, Func<DateTimeOffset, (int, int)> periodOf)
    {
        var own = histories.SelectMany(times => LastOfEach(times, count, periodOf)).ToList();
        var periods = own.Select(periodOf).ToHashSet();
        // If a volume has missed the last moment of a period, an earlier one may still have them all.
        var fullest = histories.SelectMany(times => times.Distinct()).CountBy(time => time)
            .GroupBy(moment => periodOf(moment.Key)).Where(period => periods.Contains(period.Key))
            .Select(period => period.MaxBy(moment => (moment.Value, moment.Key)).Key);
        return [.. own, .. fullest];
    }

    // While the history has fewer periods than are wanted, its oldest backup stays, too.
    private static IEnumerable<DateTimeOffset> LastOfEach(
        IReadOnlyList<DateTimeOffset> times, int count, Func<DateTimeOffset, (int, int)> periodOf) =>
        times.DistinctBy(periodOf).Concat(times.TakeLast(1)).Take(count);

    private static (int, int) WeekOf(DateTimeOffset time) =>
        (ISOWeek.GetYear(time.UtcDateTime), ISOWeek.GetWeekOfYear(time.UtcDateTime));

    private static (int, int) MonthOf(DateTimeOffset time) => (time.UtcDateTime.Year, time.UtcDateTime.Month);
}
