using System.Globalization;

namespace Orchestrator.Model.Jobs;

/// <summary>A field of a schedule, which has five of them. A schedule stores the matching numbers of each field as
/// bits.</summary>
/// <param name="Name">The name in messages, such as "hour".</param>
/// <param name="Min">The lowest number.</param>
/// <param name="Max">The highest number.</param>
/// <param name="Names">Names for the numbers, beginning with <paramref name="Min"/>.</param>
internal sealed record CronField(string Name, int Min, int Max, params string[] Names)
{
    /// <summary>Parses the field of a schedule. Returns a bit for each number that it matches, or an error.</summary>
    public (ulong Bits, string? Error) Parse(string text)
    {
        var bits = 0UL;
        foreach (var part in text.Split(','))
        {
            if (Range(part) is not { } range)
                return (0, $"{Name} is '{text}'; it must be {Accepted}");
            for (var number = range.First; number <= range.Last; number += range.Step)
                bits |= 1UL << number;
        }
        return (bits, null);
    }

    private string Accepted => string.Create(CultureInfo.InvariantCulture, $"*, {Min} to {Max}{(Names.Length > 0 ? $", {Names[0]} to {Names[^1]}" : "")}, a range such as {Min}-{Min + 3}, ")
        + string.Create(CultureInfo.InvariantCulture, $"steps such as */{Min + 2}, or several of these with commas");

    private (int First, int Last, int Step)? Range(string part)
    {
        var (range, step) = part.Split('/') switch
        {
            [var all] => (all, 1),
            [var all, var every] when Number(every) is > 0 and var number => (all, number),
            _ => ("", 0),
        };
        var (first, last) = range == "*" ? (Min, Max) : range.Split('-') switch
        {
            // "5/15" means from 5 to the end in steps of 15, as in other cron programs.
            [var one] when Value(one) is { } value => (value, part.Contains('/', StringComparison.Ordinal) ? Max : value),
            [var from, var to] when Value(from) is { } low && Value(to) is { } high => (low, high),
            _ => (2, 1),
        };
        // Sunday is 0. At the end of a range it means 7, so that "fri-sun" works.
        if (last == 0 && first > 0 && Max == 7)
            last = 7;
        return step > 0 && first <= last ? (first, last, step) : null;
    }

    private int? Value(string text)
    {
        var named = Array.FindIndex(Names, n => n.Equals(text, StringComparison.OrdinalIgnoreCase));
        return named >= 0 ? Min + named : Number(text) is { } number && number >= Min && number <= Max ? number : null;
    }

    private static int? Number(string text) =>
        text.Length <= 4 && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
