using Orchestrator.Model.Fencing;
using Orchestrator.Model.History;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds the reasons why the cluster does not run what it was asked to run.</summary>
public static class WorkloadChecks
{
    // Services wait for their dependencies during each ordinary start.
    private const long DependencyMs = 60_000;
    private const long CrashMs = 10_000;
    private const long RolledBackMs = 900_000, SlowCrashMs = 900_000;

    public static IEnumerable<Finding> Of(ClusterState state, long nowMs) =>
    [
        .. Workers(state),
        .. state.Services.Values.Where(s => !s.Removing && !s.IsEndedRun())
            .SelectMany(s => Of(state, s, nowMs).Concat(OfRollout(s, nowMs))),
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
                Subject = "service", Stack = service.Stack, About = Subjects.JobOf(service.Id),
                Problem = $"{service.Id}.{first.Slot} does not run: {why}"
                    + (troubled.Count > 1 ? $" (and {troubled.Count - 1} more of this service)" : ""),
                Remedy = first.WhyWaiting() is ReplicaReason.BackOff or ReplicaReason.NotRestarted
                    ? $"orc logs {service.Id}" : $"orc why {service.Id}.{first.Slot}",
            };
        else if ((FindSlowCrashes(state, service, nowMs).FirstOrDefault() ?? FindFailedRun(state, service)) is { } text)
            yield return new()
            {
                Subject = "service", Stack = service.Stack, About = Subjects.JobOf(service.Id), Problem = text,
                Remedy = $"orc logs --all {service.Id}",
            };
    }

    // Such a replica runs most of the time. It counts as repaired when it has run twice as long as the last one.
    private static IEnumerable<string> FindSlowCrashes(ClusterState state, Service service, long nowMs) =>
        from slot in state.ReplicasOf(service.Id).Slots.Values
        let newest = slot.Newest
        where newest is { FailuresInRow: > 0 } && newest.IsLive()
        let last = slot.All.SkipLast(1).LastOrDefault()
        where last is { FailuresInRow: > 0, RunningMs: > 0 } && last.State() == ReplicaState.Failed
        let ranMs = newest.CreatedMs - last.RunningMs
        where ranMs is > CrashMs and < SlowCrashMs && nowMs - Math.Max(newest.CreatedMs, newest.RunningMs) < 2 * ranMs
        select $"{service.Id}.{last.Slot} fails repeatedly, last after {ranMs / 1000} s: {RestartRule.Reason(last)}";

    private static string? FindFailedRun(ClusterState state, Service service) =>
        service.Runs.Select(id => state.Services.GetValueOrDefault(id)?.Run).LastOrDefault(run => run?.FinishedMs > 0)
            is { State: RunState.RunFailed, ScheduledMs: > 0 } failed
            ? $"the last scheduled run of {service.Id} has failed: {failed.Message}" : null;

    private static IEnumerable<Finding> OfRollout(Service service, long nowMs)
    {
        if (service.Rollout is { State: RolloutState.RolloutPaused, Held: false } rollout)
            yield return new()
            {
                Subject = "service", Problem = $"the update of {service.Id} has stopped: {rollout.Message}",
                Remedy = $"apply a corrected file, or run orc rollout undo {service.Id}",
                Stack = service.Stack, About = service.Id, Part = "rollout",
            };
        if (FindRolledBack(service) is { } failed && nowMs - failed.ReplacedMs < RolledBackMs)
            yield return new()
            {
                Subject = "rollout", Stack = service.Stack, About = service.Id,
                Problem = $"version {failed.Version} of {service.Id} has failed and was rolled back: {failed.Message}",
                Remedy = $"read orc logs --all {service.Id}, and apply a corrected file",
            };
    }

    private static ServiceVersion? FindRolledBack(Service service) =>
        service.History.LastOrDefault(v => v.Version == service.Rollout?.RolledBack && v.Message.Length > 0);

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
