using Orchestrator.Model.Jobs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>Calculates the times of scheduled backups.</summary>
public static class BackupTimes
{
    public const int KeepMost = 10_000;

    /// <summary>The times of rehearsals in a plan that has none.</summary>
    public const string Off = "off";

    private const long MinuteMs = 60_000, RetryMs = 10 * MinuteMs, LeastMs = MinuteMs, DayMs = 1440 * MinuteMs;
    private const int CheckEvery = 7;

    /// <summary>Returns the error in the settings of scheduled backups, or null if they are valid.</summary>
    public static string? Error(BackupPlan plan)
    {
        var (schedule, error) = CronSchedule.Parse(plan.Schedule);
        return schedule is null ? $"schedule: {error}"
            : schedule.EveryMs is > 0 and < LeastMs
                ? $"schedule: {plan.Schedule} is too often; the shortest is @every 1m"
            : plan.Keep is < 1 or > KeepMost ? $"keep is {plan.Keep}; it must be 1 to {KeepMost}"
            : KeptPeriods.Error(plan) is { } periods ? periods
            : plan.Rehearse is not ("" or Off) && CronSchedule.Parse(plan.Rehearse) is (null, var wrong)
                ? $"--rehearse: {wrong}"
            : plan is { Incremental: true, Everything: false } ? "--state-only excludes --incremental"
            : plan.Place.Length == 0 ? "the place of the backups is missing" : null;
    }

    /// <summary>Returns the error in a new schedule. A stored one may have a day that never comes, and must open.
    /// </summary>
    public static string? ErrorOfNew(BackupPlan plan) => Error(plan)
        ?? (CronSchedule.Parse(plan.Schedule).Schedule!.After(0, null) is null
            ? $"schedule: '{plan.Schedule}' names a day that never comes" : null);

    /// <summary>Returns whether stored data must be read back after the backup that has just been made. That is so
    /// after seven backups or seven days, and after each one while the last check has failed.</summary>
    public static bool IsCheckDue(BackupRecord record, long nowMs)
    {
        if (record.Checked is not { Error: "" } last
            || CronSchedule.Parse(record.Plan.Schedule).Schedule is not { } times)
            return true;
        var seventh = Enumerable.Range(0, CheckEvery).Aggregate(
            (long?)last.AtMs, (atMs, _) => atMs is null ? null : times.After(atMs.Value, null));
        return nowMs >= Math.Min(seventh ?? long.MaxValue, last.AtMs + (CheckEvery * DayMs));
    }

    /// <summary>Returns the share of a repository that a check reads, so that a month reads about all of it.</summary>
    public static int CheckedPercent(BackupRecord record, long nowMs) =>
        (int)Math.Clamp((nowMs - (record.Checked?.AtMs ?? 0)) * 100 / (30 * DayMs), 1, 25);

    /// <summary>Returns whether the schedule wants a backup of the cluster now.</summary>
    public static bool IsDue(ClusterState state, long nowMs) =>
        (NextMs(state.Cluster?.Backups) <= nowMs || LacksOwnBackup(state.Cluster)) && MayWrite(state);

    /// <summary>Returns whether the state has changed since its last backup. A place that fails gets a pause.</summary>
    public static bool HasUnsavedChange(ClusterState state, long nowMs) =>
        state.Cluster?.Backups is { Plan: not null, Done: not null } record && MayWrite(state)
        && (record.Latest is { Error.Length: > 0 } failed ? nowMs >= failed.AtMs + MinuteMs
            : (record.Latest ?? record.Done).StateDigest != RecoveryDigest.Of(state));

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

    // A restored cluster makes no backup until a stack is back, so that its place stays as it is for another attempt.
    private static bool MayWrite(ClusterState state) =>
        state.Stacks.IsEmpty || !state.Stacks.Keys.All(state.Cluster!.WaitingStacks.Contains);

    // Without it, another restore would begin with the ancestor, and leave out the newer backups of volumes.
    private static bool LacksOwnBackup(Cluster? cluster) =>
        cluster is { Backups: { Plan.Everything: true } record, Ancestors: [.., var last] }
        && Math.Max(record.Done?.AtMs ?? 0, record.Failed?.AtMs ?? 0) <= last.UntilMs;
}
