namespace Orchestrator.Model.Status;

public enum Outcome
{
    Waiting,

    /// <summary>Nothing is wrong, but a job runs, or the cluster still monitors a new version.</summary>
    Working,
    Up,

    /// <summary>The service failed, and waiting longer would not help.</summary>
    Failed,

    /// <summary>The cluster has another version than the one that was applied.</summary>
    Replaced,
}
