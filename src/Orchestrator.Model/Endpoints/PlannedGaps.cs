using Orchestrator.Model.State;

namespace Orchestrator.Model.Endpoints;

/// <summary>Finds the services that serve nobody only because an update, its rollback, a restart or a drain
/// replaces a replica.</summary>
internal static class PlannedGaps
{
    private const long UsualStopMs = 10_000, MaxStopMs = 60_000;

    /// <summary>Returns how long requests wait for the successor, or 0 if none is on its way.</summary>
    public static long WaitMs(ClusterState state, Service service)
    {
        var asked = service.Spec.Mode == ServiceMode.Global ? int.MaxValue : service.Spec.Replicas;
        var rejected = FindRejected(service);
        var stopped = state.ReplicasOf(service.Id).Slots.Where(slot => slot.Key <= asked)
            .Select(slot => FindReplaced(state, slot.Value, rejected)).OfType<Replica>().FirstOrDefault();
        if (stopped is null)
            return 0;
        var graceMs = stopped.Spec.Container.StopGracePeriodMs;
        return PortReports.StartMs + Math.Min(graceMs > 0 ? graceMs : UsualStopMs, MaxStopMs);
    }

    /// <summary>Returns the spec revision whose failure ends no wait, because the version before it follows.</summary>
    private static ulong? FindRejected(Service service)
    {
        if (service.Rollout is not { State: RolloutState.RolloutRunning, Held: false } rollout)
            return null;
        if (service.IsRollback())
            return service.History.LastOrDefault(version => version.Version == rollout.RolledBack)?.SpecRevision;
        // The report of the failure comes one change before the rollback, or before the pause if that is not possible.
        return service.Spec.Update?.FailureAction == FailureAction.Rollback && service.History.Count > 0
            ? service.SpecRevision : null;
    }

    private static Replica? FindReplaced(ClusterState state, SlotReplicas slot, ulong? rejected)
    {
        var last = slot.All.Where(replica => replica.SpecRevision != rejected || WasStopped(replica))
            .LastOrDefault(replica => !replica.IsLive() || replica.Desired != DesiredState.DesiredRunning);
        return last is not null && WasStopped(last)
            && slot.All.Where(replica => replica.IsLive()).All(each => GetsOn(state, each)) ? last : null;
    }

    private static bool WasStopped(Replica replica) =>
        replica is { Desired: DesiredState.DesiredShutdown, RunningMs: > 0 }
        && replica.State() is ReplicaState.Running or ReplicaState.Shutdown;

    private static bool GetsOn(ClusterState state, Replica replica) =>
        replica is { FailuresInRow: 0, Reason: not ReplicaReason.Dependency }
            or { Desired: DesiredState.DesiredShutdown }
        && !replica.HasNoPlace() && state.Nodes.GetValueOrDefault(replica.NodeId)?.Status != NodeStatus.NodeDown
        && !HasLostReadiness(replica);

    // A replica that has served and fails its readiness probe later is no successor that still starts.
    private static bool HasLostReadiness(Replica replica) =>
        replica is { Desired: DesiredState.DesiredRunning, Observed: { NotReady: true, Health: Health.Healthy } };
}
