using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Fails a version that has passed its rollout, and keeps crashing within the next ten minutes.</summary>
internal static class LateCrashes
{
    private const long TrialMs = 600_000, Millionths = 1_000_000;

    // A slot has two ended replicas, and one more in the round that sees its next crash.
    private const int Crashes = Settlement.HistoryMax + 1;

    // A short trouble of a service outside causes several crashes at once.
    private const long MinSpanMs = 10_000;

    private const long DependencyStartMs = 60_000;

    /// <summary>Returns the reason why the version has failed, or null.</summary>
    public static string? Find(ClusterState state, Service service, long nowMs)
    {
        if (!IsOnTrial(state, service, nowMs))
            return null;
        var slots = state.ReplicasOf(service.Id).Slots.Values.Select(slot => CrashesIn(slot, service))
            .Where(crashes => crashes.Count > 1).ToList();
        if (slots.Count * Millionths <= (long)service.Spec.Update.MaxFailurePpm * AskedSlots.Of(state, service).Count)
            return null;
        // The replica after the first crash was made at the time of that crash.
        var last = slots.Find(crashes => crashes.Count >= Crashes && nowMs - crashes[^2].CreatedMs >= MinSpanMs)?[^1];
        return last is null || NeededBy(state, service).Any(needed => WasAway(state, needed, service, last)) ? null
            : $"{service.Name}.{last.Slot} keeps crashing, last with {RestartRule.Reason(last)}";
    }

    // A restart, and a return to an earlier version, have nothing newer than what ran before.
    private static bool IsOnTrial(ClusterState state, Service service, long nowMs) =>
        service is { Removing: false, Run: null, Spec: { Job: null, Update.FailureAction: FailureAction.Rollback } }
        && service.Rollout is { State: RolloutState.RolloutComplete, RolledBack: 0, FinishedMs: var finishedMs }
        && nowMs - finishedMs < TrialMs && service.History is [.., var left] && !left.WasUndone()
        && service.LastGood() is { } good && SpecDifference.ReplacesReplicas(good.Spec, service.Spec)
        && !ReplicaLimits.RunsToItsEnd(state, service);

    private static List<Replica> CrashesIn(SlotReplicas slot, Service service) =>
    [
        .. slot.All.Reverse().SkipWhile(replica => replica.IsLive())
            .TakeWhile(replica => replica.SpecRevision == service.SpecRevision && HasCrashed(replica)).Reverse(),
    ];

    private static bool HasCrashed(Replica replica) => replica is
    {
        Desired: DesiredState.DesiredRunning,
        Observed: { State: ReplicaState.Failed, StartedMs: > 0, NodeLackedMemory: false },
    };

    // Many files have a database without depends_on.
    private static IEnumerable<Service> NeededBy(ClusterState state, Service service) =>
        from spec in state.Stacks.GetValueOrDefault(service.Stack)?.Spec.Services ?? []
        let other = state.Services.GetValueOrDefault(ServiceIds.Of(service.Stack, spec.Name))
        where other is not null && other.Id != service.Id && !ReplicaLimits.RunsToItsEnd(state, other)
        where service.Spec.DependsOn.Any(needed => needed.Service == spec.Name)
            || (spec.WritesData() && other.SpecRevision != service.SpecRevision && !other.Stopped)
        select other;

    private static bool WasAway(ClusterState state, Service needed, Service service, Replica crashed)
    {
        var replicas = state.ReplicasOf(needed.Id).All.ToList();
        var sinceMs = Math.Max(service.Rollout.FinishedMs, crashed.CreatedMs - DependencyStartMs);
        return (needed.Stopped || replicas.Exists(replica => replica.IsLive()))
            && !replicas.Exists(replica => replica.IsServing() && replica.RunningMs <= sinceMs
                && state.Nodes.GetValueOrDefault(replica.NodeId).Answers());
    }
}
