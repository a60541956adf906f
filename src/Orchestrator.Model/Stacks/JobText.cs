using System.Globalization;

namespace Orchestrator.Model.Stacks;

/// <summary>Describes a job in one line, with the names that compose files use.</summary>
internal static class JobText
{
    public static string Of(JobSpec? job)
    {
        if (job is null)
            return "";
        var parts = new List<string> { "runs to its end" };
        if (job.Parallelism > 0)
            parts.Add(string.Create(CultureInfo.InvariantCulture, $"x-orc-parallelism {job.Parallelism}"));
        if (job.DeadlineMs > 0)
            parts.Add($"x-orc-deadline {Amount.Seconds(job.DeadlineMs)}");
        if (job.Cron is { } cron)
            parts.Add($"x-orc-cron {Of(cron)}");
        return string.Join(", ", parts);
    }

    private static string Of(CronSpec cron) =>
        $"'{cron.Schedule}' {(cron.TimeZone.Length == 0 ? "UTC" : cron.TimeZone)}{(cron.Zone is { AtS.Count: > 0 } zone ? $" ({zone.AtS.Count} changes of its clocks)" : "")}"
        + $" overlap {cron.Overlap.ToString().ToLowerInvariant()} missed {(cron.SkipMissed ? "skip" : "run")}{(cron.Keep > 0 ? $" keep {cron.Keep}" : "")}";
}
