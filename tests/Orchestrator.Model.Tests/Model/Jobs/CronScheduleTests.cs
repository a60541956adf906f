using System.Globalization;
using CsCheck;
using Orchestrator.Control.Stacks;
using Orchestrator.Model;
using Orchestrator.Model.Jobs;
using Xunit;

namespace Orchestrator.Tests.Model.Jobs;

public sealed class CronScheduleTests
{
    private const long Minute = 60_000;

    private static readonly ZoneRules s_berlin = TimeZones.RulesOf("Europe/Berlin")!;

    [Theory]
    [InlineData("*/5 * * * *", "2026-12-17 06:02", "06:05 06:10 06:15")]
    [InlineData("59 23 31 12 *", "2026-12-17 06:02", "2026-12-31 23:59, 2027-12-31 23:59")]
    [InlineData("0 9-17/4 * * mon-fri", "2026-12-18 13:30", "2026-12-18 17:00, 2026-12-21 09:00, 2026-12-21 13:00")]
    [InlineData("30 4 1,15 * fri", "2026-12-17 00:00", "2026-12-18 04:30, 2026-12-25 04:30, 2027-01-01 04:30, 2027-01-08 04:30, 2027-01-15 04:30")]
    [InlineData("0 0 */10 * mon", "2026-12-17 00:00", "2026-12-21 00:00, 2027-01-11 00:00")]
    [InlineData("0 12 * JAN,7 Sat-Sun", "2026-12-17 00:00", "2027-01-02 12:00, 2027-01-03 12:00, 2027-01-09 12:00")]
    [InlineData("0 0 * * 7", "2026-12-17 00:00", "2026-12-20 00:00")]
    [InlineData("50/5 * * * *", "2026-12-17 06:02", "06:50 06:55 07:50")]
    [InlineData("0 0 29 2 *", "2026-12-17 06:02", "2028-02-29 00:00")]
    [InlineData("0 0 29 2 */7", "2026-12-17 06:02", "2032-02-29 00:00")]
    [InlineData("@hourly", "2026-12-17 06:02", "07:00 08:00")]
    [InlineData("@monthly", "2026-12-17 06:02", "2027-01-01 00:00")]
    [InlineData("@every 1h30m", "2026-12-17 06:02", "07:30 09:00")]
    public void Next_times_in_UTC(string schedule, string from, string expected) => Assert.Equal(expected, Times(schedule, from, null, expected));

    [Theory]
    // On 29 March 2026, clocks skip from 02:00 to 03:00. A job at a time in this hour runs once, at the end of the
    // hour.
    [InlineData("30 2 * * *", "2026-03-28 00:00", "2026-03-28 02:30, 2026-03-29 03:00, 2026-03-30 02:30")]
    [InlineData("0,30 2,3 29 3 *", "2026-03-28 00:00", "2026-03-29 03:00, 2026-03-29 03:30")]
    [InlineData("30 * * * *", "2026-03-29 00:45", "2026-03-29 01:30, 2026-03-29 03:30, 2026-03-29 04:30")]
    [InlineData("15 */2 * * *", "2026-03-29 00:00", "2026-03-29 00:15, 2026-03-29 04:15")]
    // On 25 October 2026, clocks go back from 03:00 to 02:00. A job with a certain hour runs once, and a job of every
    // hour (*) runs twice.
    [InlineData("30 2 * * *", "2026-10-24 12:00", "2026-10-25 02:30, 2026-10-26 02:30")]
    [InlineData("30 * * * *", "2026-10-25 00:45", "2026-10-25 01:30, 2026-10-25 02:30, 2026-10-25 02:30, 2026-10-25 03:30")]
    [InlineData("0 3 * * *", "2026-10-24 12:00", "2026-10-25 03:00, 2026-10-26 03:00")]
    public void Next_times_where_clocks_are_changed(string schedule, string from, string expected) => Assert.Equal(expected, Times(schedule, from, s_berlin, expected));

    /// <summary>Compares the result with a search minute by minute. A schedule with certain hours runs when the clocks
    /// first reach or skip its time. Other schedules run whenever the clocks show their time.</summary>
    [Fact]
    [AfterGate]
    public void The_next_time_is_the_first_that_matches()
    {
        var zones = new[] { null, s_berlin, TimeZones.RulesOf("Australia/Lord_Howe"), TimeZones.RulesOf("Africa/Casablanca"), TimeZones.RulesOf("Asia/Kathmandu") };
        var minutes = OneOf("*", "0", "30", "*/20", "5,45", "10-14/2");
        var hours = OneOf("*", "0", "2", "1-3", "*/2", "2,14");
        var days = OneOf("*", "1", "*/2", "28-31,1-9");
        var weekdays = OneOf("*", "0", "mon-fri", "*/2");
        // The start is anywhere in a whole year, so that it can be near any change of the clocks.
        Gen.Select(minutes, hours, days, weekdays, Gen.Int[0, zones.Length - 1], Gen.Int[0, 365 * 24 * 60])
            .Seeded().Sample((minute, hour, day, weekday, zone, at) =>
            {
                var text = $"{minute} {hour} {day} * {weekday}";
                var from = Ms("2026-01-01 00:00") + at * Minute + at % 3 * 1234;
                var next = CronSchedule.Parse(text).Schedule!.After(from, zones[zone]);
                Assert.True(next > from);
                Assert.Equal(First(text.Split(' '), from, zones[zone]), next);
            }, iter: 2000);
    }

    [Theory]
    [InlineData("")]
    [InlineData("* * * *")]
    [InlineData("0 * * * * *")]
    [InlineData("60 * * * *")]
    [InlineData("* 24 * * *")]
    [InlineData("* * 0 * *")]
    [InlineData("* * * 13 *")]
    [InlineData("* * * * 8")]
    [InlineData("5-1 * * * *")]
    [InlineData("*/0 * * * *")]
    [InlineData("1,,2 * * * *")]
    [InlineData("-1 * * * *")]
    [InlineData("* * * foo *")]
    [InlineData("@reboot")]
    [InlineData("@every 0s")]
    [InlineData("@every 5")]
    [InlineData("@every 99999999h")]
    public void What_is_no_schedule_is_refused_with_what_would_be_one(string text)
    {
        var (schedule, error) = CronSchedule.Parse(text);
        Assert.Null(schedule);
        Assert.Matches("it must be|after @every comes", error);
    }

    [Fact]
    public void A_day_that_never_comes_is_no_time() => Assert.Null(CronSchedule.Parse("0 0 30 2 *").Schedule!.After(Ms("2026-12-17 00:00"), s_berlin));

    /// <summary>Returns as many times as the test expects. They have no date if the expected text has none.</summary>
    private static string Times(string schedule, string from, ZoneRules? zone, string expected)
    {
        var (parsed, isShort) = (CronSchedule.Parse(schedule).Schedule!, !expected.Contains('-', StringComparison.Ordinal));
        var (times, time) = (new List<string>(), Ms(from) - new LocalTime(zone).From(Ms(from)).First().OffsetMs);
        for (var i = expected.Split(isShort ? " " : ", ").Length; i > 0; i--)
        {
            time = parsed.After(time, zone)!.Value;
            times.Add(LocalTime.Of(time + new LocalTime(zone).From(time).First().OffsetMs).ToString(isShort ? "HH:mm" : "yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture));
        }
        return string.Join(isShort ? " " : ", ", times);
    }

    private static long First(string[] fields, long from, ZoneRules? rules)
    {
        var zone = new LocalTime(rules);
        // The search begins three hours earlier, because clocks are never set back by more.
        var latest = long.MinValue;
        for (var time = from / Minute * Minute - 180 * Minute; ; time += Minute)
        {
            var local = time + zone.From(time).First().OffsetMs;
            var isEveryHour = fields[1].StartsWith('*');
            var shown = isEveryHour || latest == long.MinValue ? [local] : Enumerable.Range(1, (int)Math.Max(0, (local - latest) / Minute)).Select(m => latest + m * Minute);
            if (time > from && shown.Any(l => Matches(fields, LocalTime.Of(l))))
                return time;
            latest = Math.Max(latest, local);
        }
    }

    private static bool Matches(string[] fields, DateTime time)
    {
        var (day, weekday) = (Has(fields[2], time.Day, 1, 31), Has(fields[4], (int)time.DayOfWeek, 0, 6));
        var isDay = fields[2].StartsWith('*') || fields[4].StartsWith('*') ? day && weekday : day || weekday;
        return isDay && Has(fields[0], time.Minute, 0, 59) && Has(fields[1], time.Hour, 0, 23);
    }

    private static bool Has(string field, int number, int min, int max) => field.Replace("mon-fri", "1-5", StringComparison.Ordinal).Split(',').Any(part =>
    {
        var (range, step) = part.Split('/') is [var r, var s] ? (r, int.Parse(s, CultureInfo.InvariantCulture)) : (part, 1);
        var ends = range == "*" ? [min, max] : range.Split('-').Select(n => int.Parse(n, CultureInfo.InvariantCulture)).ToArray();
        return number >= ends[0] && number <= ends[^1] && (number - ends[0]) % step == 0;
    });

    private static Gen<string> OneOf(params string[] choices) => Gen.Int[0, choices.Length - 1].Select(i => choices[i]);

    private static long Ms(string text) => LocalTime.ToMs(DateTime.ParseExact(text, "yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture));
}
