namespace Orchestrator.Model.Backups;

/// <summary>Tells the leader whether all servers could follow a plan of backups.</summary>
public static class PlanLevel
{
    public static string? Error(BackupPlan plan, Cluster cluster) =>
        FormatLevel.Of(cluster) >= FormatLevel.Eighth ? null
        : plan.HasKeepWeekly ? LevelErrors.TooEarly("--keep-weekly")
        : plan.HasKeepMonthly ? LevelErrors.TooEarly("--keep-monthly")
        : plan.Rehearse.Length > 0 ? LevelErrors.TooEarly("--rehearse")
        : S3Endpoints.HasBucketInHost(plan.Endpoint) ? LevelErrors.TooEarly($"{S3Endpoints.Bucket} in --endpoint")
        : null;
}
