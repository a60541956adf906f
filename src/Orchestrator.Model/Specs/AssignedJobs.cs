namespace Orchestrator.Model.Specs;

/// <summary>Tells a node which of its replicas do a piece of work and then end.</summary>
public static class AssignedJobs
{
    /// <summary>Returns whether the replica belongs to a job, or to a run such as "backup@3".</summary>
    public static bool IsOfJob(this Assignment replica) =>
        replica.Spec.Job is not null || replica.ServiceId.Contains('@', StringComparison.Ordinal);
}
