using Orchestrator.Model.Jobs;

namespace Orchestrator.Model.Backups;

/// <summary>Calculates the times of scheduled backups.</summary>
public static class BackupTimes
{
    public const int KeepMost = 10_000;

    public const string LevelError = "a server of an earlier release cannot make backups; upgrade all servers first";

    private const long MinuteMs = 60_000, RetryMs = 10 * MinuteMs, LeastMs = MinuteMs;

    /// <summary>Returns the error in the settings of scheduled backups, or null if they are valid.</summary>
    public static string? Error(BackupPlan plan)
    {
        var (schedule, error) = CronSchedule.Parse(plan.Schedule);
        return schedule is null ? $"schedule: {error}"
            : schedule.EveryMs is > 0 and < LeastMs
                ? $"schedule: {plan.Schedule} is too often; the shortest is @every 1m"
            : plan.Keep is < 1 or > KeepMost ? $"keep is {plan.Keep}; it must be 1 to {KeepMost}"
            : plan.Place.Length == 0 ? "the place of the backups is missing" : null;
    }

    /// <summary>
    /// Returns the time of the next backup, or null if no backups are scheduled. A failed backup is repeated after ten
    /// minutes, unless <paramref name="retries"/> is false or the backup was stored before the failure. A backup is due
    /// at once if the last one has an outdated CA.
    /// </summary>
    public static long? NextMs(BackupRecord? record, bool retries = true)
    {
        if (record?.Plan is not { } plan || CronSchedule.Parse(plan.Schedule).Schedule is not { } schedule)
            return null;
        if ((record.Done is null || record.HasOldAuthority) && record.Failed is null)
            return 0;
        var regular = schedule.After(Math.Max(record.Done?.AtMs ?? 0, record.Failed?.AtMs ?? 0), null);
        return retries && record.Failed is { Bytes: 0 } failed
            ? Math.Min(failed.AtMs + RetryMs, regular ?? long.MaxValue) : regular;
    }
}
