using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

internal static class BackupReports
{
    /// <summary>Returns the report of a backup, and a second one if the backup is good but has shown a problem. The
    /// second one has a size, so the backup is not repeated before its next regular time.</summary>
    public static IReadOnlyList<ClusterBackupReport> Of(ClusterBackupReport good, string? problem) =>
        problem is null ? [good] : [good, new(good) { Name = "", Error = problem }];
}
