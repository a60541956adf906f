using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>Applies changes of the backup schedules, and records the results of backups.</summary>
internal static class BackupChanges
{
    private const int MaxEarlierPlaces = 3;

    public static Refusal? Apply(Draft draft, Operation operation)
    {
        if (draft.Level < FormatLevel.Second)
            return Refuse.Conflict(LevelErrors.TooEarly("backups"));
        if (draft.Cluster?.Clone() is not { } next)
            return Refuse.NotFound("cluster: there is none yet");
        var refusal = operation.KindCase switch
        {
            Operation.KindOneofCase.SetBackupPlan => SetPlan(next, operation.SetBackupPlan.Plan),
            Operation.KindOneofCase.ReportBackup => ReportCluster(next, operation.ReportBackup.Backup),
            Operation.KindOneofCase.PutVolumeSchedule => PutSchedule(next, operation.PutVolumeSchedule, draft.NowMs),
            Operation.KindOneofCase.EndRestoreWait => EndWait(next, operation.EndRestoreWait),
            _ => ReportVolume(next, operation.ReportVolumeBackup),
        };
        if (refusal is null)
            draft.Put(next);
        return refusal;
    }

    private static Refusal? SetPlan(Cluster cluster, BackupPlan? plan)
    {
        if (plan is not null && BackupTimes.Error(plan) is { } error)
            return Refuse.Invalid(error);
        if (plan is { Everything: true } or { Incremental: true } && FormatLevel.Of(cluster) < FormatLevel.Fifth)
            return Refuse.Conflict(LevelErrors.TooEarly("--all"));
        var record = cluster.Backups ??= new();
        (record.Plan, record.Failed, record.Checked, record.Latest) = (plan?.Clone(), null, null, null);
        return null;
    }

    private static Refusal? EndWait(Cluster cluster, EndRestoreWait end)
    {
        if (FormatLevel.Of(cluster) < FormatLevel.Fifth)
            return Refuse.Conflict(LevelErrors.TooEarly("orc cluster restore"));
        foreach (var stack in end.Stacks)
            cluster.WaitingStacks.Remove(stack);
        var unknown = cluster.UnknownBackups.Union(end.UnknownBackups).TakeLast(VolumeSchedules.Most).ToList();
        cluster.UnknownBackups.Clear();
        cluster.UnknownBackups.Add(unknown);
        return null;
    }

    private static Refusal? ReportCluster(Cluster cluster, ClusterBackupReport report)
    {
        if (report.IsByHand && cluster.Backups?.Plan is not null)
            return null;
        Report(cluster.Backups ??= new(), report);
        cluster.Backups.HasOldAuthority &= cluster.Backups.Done?.AuthorityStep != cluster.AuthorityStep;
        return null;
    }

    private static Refusal? PutSchedule(Cluster cluster, VolumeSchedule put, long nowMs)
    {
        var known = VolumeSchedules.Find(cluster, put.Volume, put.Node);
        if (put.OfCluster && FormatLevel.Of(cluster) < FormatLevel.Fifth)
            return Refuse.Conflict(LevelErrors.TooEarly("--all"));
        // A user may have scheduled the volume after the leader's decision.
        if (put.OfCluster && known is { OfCluster: false })
            return null;
        var all = cluster.VolumeSchedules.Where(s => (s.Volume, s.Node) != (put.Volume, put.Node)).ToList();
        if (put.Record?.Plan is not null)
        {
            if (VolumeSchedules.Error(put, cluster) is { } error)
                return Refuse.Invalid(error);
            all.Add(put.OfCluster ? WithResultsOf(known, put) : put.Clone());
            if (FormatLevel.Of(cluster) >= FormatLevel.Sixth)
                Continue(all[^1], known, nowMs);
        }
        cluster.VolumeSchedules.Clear();
        cluster.VolumeSchedules.AddRange(
            all.OrderBy(s => s.Volume, StringComparer.Ordinal).ThenBy(s => s.Node, StringComparer.Ordinal));
        return null;
    }

    private static void Continue(VolumeSchedule next, VolumeSchedule? known, long nowMs)
    {
        if (next.Record is { Done: null, SinceMs: 0 })
            next.Record.SinceMs = nowMs;
        var places = known?.EarlierPlaces.Prepend(known.Record.Plan) ?? next.EarlierPlaces;
        var earlier = places.Prepend(next.Record.Plan).DistinctBy(plan => (plan.Place.TrimEnd('/'), plan.Endpoint))
            .Skip(1).Take(MaxEarlierPlaces).ToList();
        next.EarlierPlaces.Clear();
        next.EarlierPlaces.Add(earlier);
    }

    // Without results, the first backup is due at once.
    private static VolumeSchedule WithResultsOf(VolumeSchedule? known, VolumeSchedule put)
    {
        var (next, plan) = (put.Clone(), put.Record.Plan);
        if (known is not null && (known.Record.Plan.Place, known.Record.Plan.Schedule) == (plan.Place, plan.Schedule))
            (next.Record, next.Doubtful) = (new BackupRecord(known.Record) { Plan = plan.Clone() }, known.Doubtful);
        return next;
    }

    // A user may have ended the schedule while the backup ran. The report is then dropped.
    private static Refusal? ReportVolume(Cluster cluster, ReportVolumeBackup report)
    {
        if (report.HasDoubtful && FormatLevel.Of(cluster) < FormatLevel.Fourth)
            return Refuse.Conflict(LevelErrors.TooEarly("--incremental"));
        if (VolumeSchedules.Find(cluster, report.Schedule.Volume, report.Schedule.Node) is not { } schedule)
            return null;
        if (report.HasDoubtful)
            schedule.Doubtful = report.Doubtful;
        else
            Report(schedule.Record, report.Backup);
        return null;
    }

    private static void Report(BackupRecord record, ClusterBackupReport report)
    {
        if (report.HasContent)
            record.ContentMs = report.AtMs;
        if (report.IsCheck)
            record.Checked = report.Clone();
        else if (report.IsLatest)
            record.Latest = report.Clone();
        else if (report.Error.Length > 0)
            record.Failed = report.Clone();
        else
            (record.Done, record.Failed, record.Latest) =
                (report.Clone(), report.Name.Length > 0 ? null : record.Failed, null);
    }
}
