namespace Orchestrator.Model;

/// <summary>Extension methods for common questions about jobs and their runs.</summary>
public static class RunStates
{
    /// <summary>A program that ends sooner has only failed to stay in the foreground.</summary>
    internal const long MinWorkMs = 1000;

    private const long MinPeriodMs = 30_000;

    /// <summary>Returns whether a schedule starts runs of the service. Such a service has no replicas of its own,
    /// because each run has them.</summary>
    public static bool IsScheduled(this ServiceSpec spec) => spec.Job?.Cron is not null;

    /// <summary>Returns whether the service is a job. When its replicas end without a failure, its work is done, and
    /// they are not started again.</summary>
    public static bool IsJob(this ServiceSpec spec) => spec.IsScheduled() || (spec.Restart?.Condition ?? RestartCondition.Any) != RestartCondition.Any;

    /// <summary>Returns whether the service has a port or a route, and so must keep running.</summary>
    public static bool HasClients(this ServiceSpec spec) => spec.Job is null && spec.Ports.Count + spec.Http.Count > 0;

    /// <summary>Returns whether a program of the service can be done for good.</summary>
    public static bool MayEnd(this ServiceSpec spec) => spec.IsJob() || spec.Restart?.IsUnwritten == true;

    /// <summary>Returns whether the replica has ended with 0, and none follows it.</summary>
    public static bool IsDone(this Replica replica, ServiceSpec spec) => replica.State() == ReplicaState.Complete
        && (spec.IsJob() || RestartRule.HasDoneItsWork(replica, spec.Restart));

    /// <summary>Returns whether an earlier version in the slot shows that the program must not end. That version has
    /// listened, or has run until its replacement although its file does not call it a job.</summary>
    public static bool WasServer(this Service service, IEnumerable<Replica> slot) => slot.Any(old =>
        old.SpecRevision != service.SpecRevision && (InnerPorts.MayBeCalled(old, old.Spec)
            || (!service.Spec.IsJob() && old is { Desired: DesiredState.DesiredShutdown, RunningMs: > 0 })));

    /// <summary>Returns whether the other service starts only when this one has completed.</summary>
    public static bool IsStepOf(this Service service, ServiceSpec other) => other.DependsOn.Any(dependency =>
        dependency.Service == service.Name && dependency.Condition == DependencyCondition.ServiceCompletedSuccessfully);

    /// <summary>Returns whether the replica has failed, and its restart policy allows no further attempt.</summary>
    public static bool IsGivenUp(this Replica replica, RestartPolicy? policy) =>
        replica.State().IsFinal() && RestartRule.IsFailure(replica, policy) && !RestartRule.After(replica, policy).Restart;

    /// <summary>Returns whether a slot has done its work, and is as it should be until its next run. Users of Swarm
    /// repeat work by a long restart delay. With a short one, the program is a server that has ended.</summary>
    public static bool Rests(this Service service, IEnumerable<Replica> slot) =>
        service.Spec.Restart is { Condition: RestartCondition.Any, DelayMs: >= MinPeriodMs }
        && FindCompleted(service, slot) is not null;

    /// <summary>Returns whether a rollout needs no further proof from a slot whose program has ended with 0. The
    /// watch without <c>monitor</c> is only a guess, so it does not fail a worker that ends after each batch.</summary>
    public static bool HasWorked(this Service service, IEnumerable<Replica> slot) => service.Rests(slot)
        || (service.History.Count > 0 && !service.Spec.IsJob() && !service.Spec.HasClients()
            && service.PolicyOfRollout().MonitorMs == 0
            && !slot.Any(replica => InnerPorts.MayBeCalled(replica, service.Spec))
            && FindCompleted(service, slot) is { Desired: DesiredState.DesiredRunning, Observed: var end } done
            && !slot.Any(later => later.SpecRevision != done.SpecRevision
                && later.CreatedRevision > done.CreatedRevision)
            && end is { Health: Health.None, StartedMs: > 0 } && end.FinishedMs - end.StartedMs >= MinWorkMs);

    public static bool IsOver(this RunState state) => state >= RunState.RunSucceeded;

    /// <summary>Returns whether the service is a run that has ended, and only its record is left.</summary>
    public static bool IsEndedRun(this Service service) => service.Run is { } run && run.State.IsOver();

    /// <summary>The message of a replica that its node stopped because it ran longer than the job's deadline.</summary>
    public static string OverDeadline(this JobSpec job) => $"stopped: it ran longer than {Amount.Seconds(job.DeadlineMs)} (x-orc-deadline)";

    private static Replica? FindCompleted(Service service, IEnumerable<Replica> slot)
    {
        var own = slot.Where(replica => replica.SpecRevision == service.SpecRevision).ToList();
        var last = own.Where(replica => !replica.IsLive()).MaxBy(replica => replica.CreatedRevision);
        return last?.State() == ReplicaState.Complete && !own.Exists(replica => replica.HasNoPlace()) ? last : null;
    }
}
