using System.Globalization;

namespace Orchestrator.Model.Jobs;

/// <summary>Checks the settings of jobs.</summary>
internal static class JobCheck
{
    public const int KeepMax = 100;

    private const long DeadlineMsMax = 30L * 24 * 3_600_000;
    private const int ZoneChangesMax = 1000, OffsetSMax = 24 * 3600;

    public static IEnumerable<string> Errors(StackSpec stack, ServiceSpec service)
    {
        foreach (var needed in stack.Services.Where(s => s.IsScheduled() && service.DependsOn.Any(d => d.Service == s.Name)))
            yield return $"depends_on '{needed.Name}' runs only when its schedule says (x-orc-cron), so nothing can wait for it; leave it out";
        if (service.Job is not { } job)
            yield break;
        if (job.Parallelism < 0)
            yield return Text($"x-orc-parallelism is {job.Parallelism}; it must be 0 (all at once) or more");
        if (job.DeadlineMs is < 0 or > DeadlineMsMax)
            yield return Text($"x-orc-deadline is {job.DeadlineMs} ms; it must be 0 (none) to 30 days");
        if (job is { DeadlineMs: > 0 } or { Parallelism: > 0 } && !service.IsJob())
            yield return "x-orc-deadline and x-orc-parallelism are for what runs to its end; write deploy.mode: replicated-job, or leave them out";
        foreach (var error in job.Cron is { } cron ? Cron(service, cron) : [])
            yield return error;
    }

    private static IEnumerable<string> Cron(ServiceSpec service, CronSpec cron)
    {
        if (service.Ports.Any(p => p.Published > 0))
            yield return "a service with x-orc-cron cannot publish ports, as it runs only now and then; leave one of them out";
        if (cron.Keep is < 0 or > KeepMax)
            yield return Text($"x-orc-cron keep is {cron.Keep}; it must be 1 to {KeepMax}");
        if (!Enum.IsDefined(cron.Overlap))
            yield return Text(
                $"x-orc-cron overlap {(int)cron.Overlap} is unknown; it must be forbid, allow, replace or queue");
        if (ZoneError(cron) is { } zone)
            yield return zone;
        else if (CronSchedule.Parse(cron.Schedule) is var (schedule, error) && schedule is null)
            yield return $"x-orc-cron {error}";
        else if (schedule.After(0, cron.Zone) is null)
            yield return $"x-orc-cron '{cron.Schedule}' names a day that never comes";
    }

    private static string? ZoneError(CronSpec cron)
    {
        if (cron.TimeZone is not ("" or "UTC") && cron.Zone is null)
            return $"x-orc-cron time_zone '{cron.TimeZone}' is not known";
        return cron.Zone is null || IsGood(cron.Zone) ? null : "x-orc-cron: the rules of its time zone make no sense";
    }

    public static bool IsGood(ZoneRules zone) =>
        zone.AtS.Count == zone.OffsetsS.Count && zone.AtS.Count <= ZoneChangesMax && zone.OffsetsS.Append(zone.FirstOffsetS).All(o => Math.Abs((long)o) <= OffsetSMax)
        && zone.AtS.All(a => a is > 0 and < LocalTime.LastMs / 1000) && zone.AtS.Zip(zone.AtS.Skip(1)).All(pair => pair.First < pair.Second);

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
