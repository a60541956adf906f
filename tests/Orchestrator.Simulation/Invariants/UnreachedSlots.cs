using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A slot that a failed update has not reached keeps serving. `Services` checks that it also recovers.
/// </summary>
internal sealed class UnreachedSlots(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        var stopped = UpdateSteps.FindStopped(state, result).Where(old => !IsReached(state, old));
        foreach (var replica in stopped.Concat(UpdateSteps.FindFirst(state, result)))
            if (FindFailedSlot(state, state.Services[replica.ServiceId]) is { } failed)
                throw Violation($"the update of {replica.ServiceId} goes on to slot {replica.Slot}, "
                    + $"although it has failed in slot {failed}");
    }

    private static bool IsReached(ClusterState state, Replica old) => state.ReplicasOf(old.ServiceId).Slot(old.Slot).All
        .Any(replica => replica.SpecRevision == state.Services[old.ServiceId].SpecRevision);

    private static int? FindFailedSlot(ClusterState state, Service service) =>
        service.PolicyOfRollout() is { FailureAction: not FailureAction.Continue, MaxFailurePpm: 0 }
            ? AskedSlots.Of(state, service).All.Cast<int?>()
                .FirstOrDefault(slot => HasFailed(service, state.ReplicasOf(service.Id).Slot(slot!.Value).All))
            : null;

    // The new version has crashed, and no later attempt has run yet.
    private static bool HasFailed(Service service, IEnumerable<Replica> slot) =>
        slot.Where(replica => replica.SpecRevision == service.SpecRevision).ToList() is var attempts
        && attempts.FindLast(replica => replica.RunningMs > 0 || !replica.IsLive()) is { } last
        && last is { Desired: DesiredState.DesiredRunning, Observed.State: ReplicaState.Failed }
        && slot.All(replica => replica.SpecRevision == last.SpecRevision
            || replica.CreatedRevision < last.CreatedRevision);
}
