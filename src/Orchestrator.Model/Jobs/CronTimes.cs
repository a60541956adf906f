using Orchestrator.Model.State;

namespace Orchestrator.Model.Jobs;

/// <summary>Finds the next scheduled time of a job. The methods change the given service, so callers must pass a copy.
/// Objects in the state never change.</summary>
internal static class CronTimes
{
    // The last run of a job may lie in the future by this many milliseconds, because the clocks of servers differ. A
    // time further ahead comes from a wrong clock. It is ignored, because otherwise the job would not run until then.
    private const long AheadMost = 600_000;

    /// <summary>Updates the next scheduled time of a job that got a new spec. If the schedule or its time zone has
    /// changed, the next time is computed from now. Otherwise it stays the same.</summary>
    public static void Renew(Service service, CronSpec? before, long nowMs, int level)
    {
        // If a job loses its schedule, it keeps the time of its last run. If it then gets the same schedule again, it
        // must not run for this time twice.
        if (!service.Spec.IsScheduled())
            service.Cron?.NextMs = 0;
        else if (service.Cron is null || !IsSameTimes(service.Spec.Job.Cron, before))
            Find(service, nowMs, level);
    }

    /// <summary>Records that a scheduled time of a job is done or was skipped, and finds the next one.</summary>
    /// <param name="service">The job.</param>
    /// <param name="scheduledMs">The scheduled time.</param>
    /// <param name="message">The reason why the job has no run for that time, or empty if it has one.</param>
    /// <param name="nowMs">The leader's clock.</param>
    /// <param name="level">The cluster's format level (<see cref="FormatLevel"/>).</param>
    public static void Pass(Service service, long scheduledMs, string message, long nowMs, int level)
    {
        service.Cron.LastMs = Math.Max(LastMs(service, nowMs, level), scheduledMs);
        service.Cron.Message = message;
        Find(service, nowMs, level);
    }

    /// <summary>Skips a scheduled time of a job, and records it as missed. A time in the future comes from a wrong
    /// clock. Then only the next time is computed again, because no run was missed.</summary>
    public static Refusal? Skip(Draft draft, SkipRun skip)
    {
        if (draft.Service(skip.ServiceId) is not { Removing: false, Cron: not null } known || known.Cron.NextMs != skip.ScheduledMs)
            return null;
        var service = known.Clone();
        if (skip.ScheduledMs <= draft.NowMs)
            Pass(service, skip.ScheduledMs, skip.Message, draft.NowMs, draft.Level);
        else
            Find(service, draft.NowMs, draft.Level);
        draft.Put(service);
        return null;
    }

    /// <summary>Returns the next scheduled time of a job, or null if there is none.</summary>
    public static long? NextMs(Service service, long nowMs, int level)
    {
        if (CronSchedule.Parse(service.Spec.Job.Cron.Schedule).Schedule is not { } schedule)
            return null;
        var lastMs = LastMs(service, nowMs, level);
        // If the recorded last run is more than one interval ahead, the clock was set back after it. The job would
        // otherwise not run until then. So the next run is one interval from now, and some scheduled times may get a
        // second run.
        return level >= FormatLevel.Second && schedule.EveryMs > 0 && lastMs > nowMs + schedule.EveryMs
            ? nowMs + schedule.EveryMs + (nowMs % schedule.EveryMs == 0 ? 1 : 0)
            : schedule.After(Math.Max(nowMs, lastMs), service.Spec.Job.Cron.Zone);
    }

    private static long LastMs(Service service, long nowMs, int level) =>
        service.Cron is { } cron && (cron.LastMs - nowMs <= AheadMost || level < FormatLevel.Second) ? cron.LastMs : 0;

    private static void Find(Service service, long nowMs, int level)
    {
        var next = NextMs(service, nowMs, level) ?? 0;
        service.Cron ??= new();
        (service.Cron.NextMs, service.Cron.DecidedMs) = (next, nowMs);
    }

    private static bool IsSameTimes(CronSpec a, CronSpec? b) => b is not null && a.Schedule == b.Schedule && a.TimeZone == b.TimeZone && Equals(a.Zone, b.Zone);
}
