namespace Orchestrator.Model.Status;

public enum Outcome
{
    Waiting,

    /// <summary>Nothing is wrong, but a job runs, or the cluster still monitors a new version.</summary>
    Working,
    Up,

    /// <summary>The service waits for a promotion, or for the start of its stack, as its users have asked.</summary>
    AwaitsCommand,

    /// <summary>A person has paused the rollout.</summary>
    Paused,

    /// <summary>The service failed, and waiting longer would not help.</summary>
    Failed,

    /// <summary>The cluster has another version than the one that was applied.</summary>
    Replaced,
}
