using Orchestrator.Model.Rules;
using Orchestrator.Model.Schedules;

namespace Orchestrator.Model.Applying;

/// <summary>Applies changes of the backup schedule, and records the results of backups.</summary>
internal static class BackupChanges
{
    public static Refusal? Apply(Draft draft, Operation operation)
    {
        if (draft.Level < FormatLevel.Second)
            return Refuse.Conflict("a server of an earlier release cannot make backups; upgrade all servers first");
        if (draft.Cluster is not { } cluster)
            return Refuse.NotFound("cluster: there is none yet");
        var next = cluster.Clone();
        next.Backups ??= new();
        if (operation.SetBackupPlan is { } set)
        {
            if (set.Plan is not null && BackupTimes.Error(set.Plan) is { } error)
                return Refuse.Invalid(error);
            (next.Backups.Plan, next.Backups.Failed) = (set.Plan?.Clone(), null);
        }
        else
        {
            Report(next.Backups, operation.ReportBackup.Backup);
            next.Backups.HasOldAuthority &= next.Backups.Done?.AuthorityStep != next.AuthorityStep;
        }
        draft.Put(next);
        return null;
    }

    private static void Report(BackupRecord record, ClusterBackupReport report)
    {
        if (report.Error.Length > 0)
            record.Failed = report.Clone();
        else
            (record.Done, record.Failed) = (report.Clone(), report.Name.Length > 0 ? null : record.Failed);
    }
}
