using Orchestrator.Model.Explaining;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Rules;

namespace Orchestrator.Model.Examining;

/// <summary>Finds the reasons why the cluster does not run what it was asked to run.</summary>
public static class WorkloadChecks
{
    // Services wait for their dependencies during each ordinary start.
    private const long DependencyMs = 60_000;
    private const long CrashMs = 10_000;

    public static IEnumerable<Finding> Of(ClusterState state, long nowMs) =>
    [
        .. Workers(state),
        .. state.Services.Values.Where(s => !s.Removing && !s.IsEndedRun()).SelectMany(s => Of(state, s, nowMs)),
    ];

    private static IEnumerable<Finding> Workers(ClusterState state)
    {
        if (state.Nodes.IsEmpty)
            yield return new()
            {
                Subject = "workers", Problem = "the cluster has no worker, so nothing can run",
                Remedy = "start `orcd agent` on a machine; 'orc cluster info --tokens' prints the command",
            };
        else if (state.Nodes.Values.All(n => n.Availability == Availability.Drain))
            yield return new()
            {
                Subject = "workers", Problem = "all workers are drained, so nothing can run",
                Remedy = "orc node activate NODE",
            };
    }

    private static IEnumerable<Finding> Of(ClusterState state, Service service, long nowMs)
    {
        var asked = AskedSlots.Of(state, service);
        var troubled = state.ReplicasOf(service.Id).Slots.Where(slot => asked.Contains(slot.Key))
            .Select(slot => (slot.Value.Newest, Why: ProblemOf(state, slot.Value.Newest, nowMs)))
            .Where(slot => slot.Why is not null).ToList();
        if (troubled is [({ } first, var why), ..])
            yield return new()
            {
                Subject = "service",
                Problem = $"{service.Id}.{first.Slot} does not run: {why}"
                    + (troubled.Count > 1 ? $" (and {troubled.Count - 1} more of this service)" : ""),
                Remedy = first.WhyWaiting() is ReplicaReason.BackOff or ReplicaReason.NotRestarted
                    ? $"orc logs {service.Id}" : $"orc why {service.Id}.{first.Slot}",
            };
        if (service.Rollout is { State: RolloutState.RolloutPaused, Held: false } rollout)
            yield return new()
            {
                Subject = "service", Problem = $"the update of {service.Id} has stopped: {rollout.Message}",
                Remedy = $"apply a corrected file, or run orc rollout undo {service.Id}",
            };
    }

    private static string? ProblemOf(ClusterState state, Replica? replica, long nowMs) => replica?.WhyWaiting() switch
    {
        null => null,
        ReplicaReason.NoNode or ReplicaReason.NoAddress or ReplicaReason.BackOff => replica.Message,
        ReplicaReason.NotRestarted when replica.State() != ReplicaState.Complete => replica.Message,
        ReplicaReason.Dependency when nowMs - replica.CreatedMs > DependencyMs => replica.Message,
        // A replica that crashes in a loop runs for a moment between its pauses.
        _ when replica is { FailuresInRow: > 1 } && replica.IsLive()
            && (replica.RunningMs == 0 || nowMs - replica.RunningMs < CrashMs) =>
            $"it has failed {replica.FailuresInRow} times in a row",
        _ => HeldReplica.Explain(state, replica, nowMs),
    };
}
