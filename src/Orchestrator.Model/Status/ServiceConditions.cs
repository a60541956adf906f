using Orchestrator.Model.State;
using static Orchestrator.Model.ServiceCondition;

namespace Orchestrator.Model.Status;

/// <summary>Judges the health of a service, so that a front only has to show it.</summary>
public static class ServiceConditions
{
    // A replica that crashes soon after each start must not look healthy in between.
    private const long SteadyMs = 10_000;

    public static ServiceCondition Of(ClusterState state, ServiceStatus status, long nowMs)
    {
        var service = status.Service;
        if (service.Removing)
            return ConditionRemoving;
        if (service.Stopped)
            return ConditionStopped;
        if (service.IsAsleep())
            return ConditionSleeping;
        if (service.Spec.Job is not null)
            return OfJob(state, status);
        var resting = state.ReplicasOf(service.Id).Slots.Values.Count(slot => service.Rests(slot.All));
        if (resting >= Math.Max(1, status.Asked))
            return ConditionRunning;
        var newest = state.ReplicasOf(service.Id).Slots.Values.Select(slot => slot.Newest).OfType<Replica>()
            .Where(replica => replica.SpecRevision == service.SpecRevision).ToList();
        if (newest.Exists(r => IsRestarting(r, nowMs) || (status.Running < status.Asked && HasFailed(r))))
            return ConditionFailing;
        return OfSteady(status, newest.Count(replica => replica.State() == ReplicaState.Complete));
    }

    private static ServiceCondition OfSteady(ServiceStatus status, int exited) => status.Service.Rollout switch
    {
        { State: RolloutState.RolloutPaused } or { Held: true } => ConditionPaused,
        { State: RolloutState.RolloutCanary } => ConditionCanary,
        _ when status.Asked == 0 => ConditionStopped,
        _ when exited >= status.Asked => ConditionExited,
        { State: RolloutState.RolloutRunning } when status.Service.LastVersion > 1 => ConditionUpdating,
        _ when status.Service.Sleep?.Phase == SleepPhase.Waking => ConditionWaking,
        { State: RolloutState.RolloutRunning } => ConditionStarting,
        _ when status.Running + status.Completed >= status.Asked => ConditionRunning,
        _ => status.Running > 0 ? ConditionDegraded : ConditionDown,
    };

    private static ServiceCondition OfJob(ClusterState state, ServiceStatus status)
    {
        var run = state.Services.GetValueOrDefault(status.Service.Runs.LastOrDefault(""))?.Run;
        if (run is null ? status.Failed > 0 : run.State == RunState.RunFailed)
            return ConditionFailed;
        if (run is null ? status.Completed < status.Asked : run.State == RunState.RunActive)
            return ConditionWorking;
        return status.Service.Spec.IsScheduled() ? ConditionScheduled : ConditionCompleted;
    }

    private static bool HasFailed(Replica replica) => replica.State() is ReplicaState.Failed or ReplicaState.Rejected;

    private static bool IsRestarting(Replica replica, long nowMs) => replica.FailuresInRow > 0 && replica.IsLive()
        && (replica.RunningMs == 0 || nowMs - replica.RunningMs < SteadyMs);
}
