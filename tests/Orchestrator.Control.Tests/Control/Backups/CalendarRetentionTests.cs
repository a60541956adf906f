using System.Globalization;
using Orchestrator.Control.Backups;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

public sealed class CalendarRetentionTests
{
    // 3 January 2027 is a Sunday, and belongs to the last week of 2026.
    [Theory]
    [InlineData(0, 0, "2027-01-05 2027-01-04", "")]
    [InlineData(1, 0, "2027-01-05 2027-01-04 2027-01-03", "2027-01-05")]
    [InlineData(3, 0, "2027-01-04 2027-01-03 2026-12-31 2026-12-27 2026-12-20", "2027-01-04 2027-01-03 2026-12-27")]
    [InlineData(2, 0, "2027-01-04 2026-01-02 2026-01-01 2025-06-01", "2027-01-04 2026-01-02")]
    [InlineData(0, 2, "2027-01-02 2027-01-01 2026-01-31 2026-01-30 2025-12-31", "2027-01-02 2026-01-31")]
    [InlineData(0, 3, "2027-01-02 2026-12-31 2026-12-30 2026-12-29", "2027-01-02 2026-12-31 2026-12-29")]
    [InlineData(2, 2, "2027-01-04 2027-01-03 2027-01-01 2026-12-31 2026-12-30", "2027-01-04 2027-01-03 2026-12-31")]
    public void The_last_backup_of_each_period_with_one_stays(int weeks, int months, string made, string kept) =>
        Assert.Equal(Parse(kept), new CalendarRetention(weeks, months).Choose([Parse(made)]).OrderDescending());

    [Fact]
    public void A_set_also_keeps_the_last_moment_that_all_have()
    {
        var kept = new CalendarRetention(0, 2).Choose(
        [
            Parse("2027-01-01 2026-12-31 2026-12-29 2026-12-28 2026-11-30"),
            Parse("2027-01-01 2026-12-30 2026-12-29 2026-12-28 2026-11-30"),
        ]);

        Assert.Equal(Parse("2027-01-01 2026-12-31 2026-12-30 2026-12-29"), kept.OrderDescending());
    }

    [Fact]
    public void Daily_deletions_leave_the_end_of_each_month()
    {
        var (retention, history) = (new CalendarRetention(0, 13), new List<DateTimeOffset>());
        foreach (var day in Enumerable.Range(0, 730).Select(number => Parse("2026-01-01")[0].AddDays(number)))
            history = [.. retention.Choose([[day, .. history]]).OrderDescending()];

        Assert.Equal(Enumerable.Range(0, 13).Select(back => Parse("2027-12-31")[0].AddMonths(-back)), history);
    }

    private static DateTimeOffset[] Parse(string days) =>
    [
        .. days.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(day => DateTimeOffset.Parse(day, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal)),
    ];
}
