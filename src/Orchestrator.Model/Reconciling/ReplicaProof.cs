using Orchestrator.Model.Endpoints;

namespace Orchestrator.Model.Reconciling;

/// <summary>Decides whether a new replica has run well for long enough. That is the time in <c>monitor</c>, or else
/// until it is healthy. After a failure, it is the whole restart window.</summary>
internal sealed class ReplicaProof(Round round, Service service)
{
    // These two count for a replica without a health check, from the time at which it gets traffic.
    private const long StepMs = RunStates.MinWorkMs, WatchMs = 5000;

    // A first version has nothing to protect, and a good one has been watched before.
    private bool NeedsWatch => service is { History.Count: > 0, Rollout: not null } && !service.WasGoodBefore();

    /// <summary>Returns whether the rollout may go on to the next slot.</summary>
    public bool IsProven(Replica replica) => replica.RunningMs > 0 && round.IsPast(ProvenMs(replica));

    /// <summary>Returns whether the rollout may end with this replica.</summary>
    public bool IsWatched(Replica replica) =>
        replica.RunningMs > 0 && round.IsPast(EndMs(replica, NeedsWatch ? WatchMs : StepMs));

    public long ProvenMs(Replica replica) => EndMs(replica, StepMs);

    private long EndMs(Replica replica, long withoutCheckMs)
    {
        var monitorMs = service.PolicyOfRollout().MonitorMs;
        if (replica.FailuresInRow > 0 && service.HasWorked(round.State.ReplicasOf(service.Id).Slot(replica.Slot).All))
            return replica.RunningMs;
        if (replica.FailuresInRow > 0)
            return replica.RunningMs + Math.Max(monitorMs, RestartRule.Window(service.Spec.Restart));
        if (monitorMs > 0 || replica.Observed.Health == Health.Healthy)
            return replica.RunningMs + monitorMs;
        return replica.RunningMs + PortReports.DelayMs(replica.Observed) + withoutCheckMs;
    }
}
