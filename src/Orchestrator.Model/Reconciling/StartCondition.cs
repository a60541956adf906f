using System.Collections.Immutable;
using System.Globalization;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Implements depends_on: the conditions that must be met before new replicas of a service start. For
/// service_started and service_healthy, one replica of the dependency is enough, because its name has an address then.
/// For service_completed_successfully, every slot must have completed.</summary>
internal static class StartCondition
{
    /// <summary>Returns the reason why the service does not start yet, such as "waits for db: service_healthy". If the
    /// condition cannot become true by itself, the reason says so. Returns null if the service waits for
    /// nothing.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="service">The service that is to start.</param>
    /// <param name="leaving">Ids of replicas that are ignored, because they are being stopped.</param>
    public static Explanation? WaitsFor(ClusterState state, Service service, IReadOnlySet<string> leaving)
    {
        foreach (var dependency in service.Spec.DependsOn)
            if (!IsMet(state, service, dependency, leaving) && !IsExcused(state, service, dependency))
                return Explanation.Dependency(
                    dependency.Service, Name(dependency.Condition) + Obstacle(state, service.Stack, dependency));
        return null;
    }

    public static bool AwaitsJob(ClusterState state, Service service) => service.Spec.DependsOn.Any(dependency =>
        dependency.Condition == DependencyCondition.ServiceCompletedSuccessfully
        && !IsMet(state, service, dependency, ImmutableHashSet<string>.Empty));

    /// <summary>Returns how a job has failed whose success the service waits for, or null if none has.</summary>
    public static string? FindFailingJob(ClusterState state, Service service) =>
        FindFailingJob(state, service, service.Spec.DependsOn)
        ?? service.Spec.DependsOn.Select(job => FindRolledBackJob(state, service, job)).FirstOrDefault(m => m != null);

    // A version that has run before must be able to return, even if its migration refuses the newer schema.
    private static bool IsExcused(ClusterState state, Service service, Dependency dependency) =>
        service.IsRollback() && service.WasGoodBefore() && FindFailingJob(state, service, [dependency]) is not null;

    private static string? FindFailingJob(ClusterState state, Service service, IEnumerable<Dependency> dependencies) =>
        (from dependency in dependencies
         where dependency.Condition == DependencyCondition.ServiceCompletedSuccessfully
         let job = state.Services.GetValueOrDefault(ServiceIds.Of(service.Stack, dependency.Service))
         where job is not null
         from slot in state.ReplicasOf(job.Id).Slots.Values
         where !HasCompleted(slot, job)
         from run in slot.All.Reverse()
         where run.SpecRevision == job.SpecRevision && run.State() is ReplicaState.Failed or ReplicaState.Rejected
         select $"{job.Name}.{run.Slot} failed: {RestartRule.Reason(run)}").FirstOrDefault();

    private static string Obstacle(ClusterState state, string stack, Dependency dependency)
    {
        if (state.Services.GetValueOrDefault(
            ServiceIds.Of(stack, dependency.Service)) is not { Removing: false } needed)
            return "";
        return state.ReplicasOf(needed.Id).Slots.Values.Select(slot => slot.Newest).FirstOrDefault(r => HasGivenUp(r, needed)) is { } failed
            ? string.Create(CultureInfo.InvariantCulture, $"; {needed.Name}.{failed.Slot} ended with {RestartRule.Reason(failed)} and is not restarted")
            : "";
    }

    private static bool HasGivenUp(Replica? newest, Service needed) =>
        newest is not null && newest.State().IsFinal() && newest.SpecRevision == needed.SpecRevision
        && RestartRule.IsFailure(newest, needed.Spec.Restart) && !RestartRule.After(newest, needed.Spec.Restart).Restart;

    // After the rollback of a migration, its earlier version succeeds. That says nothing about the new release.
    private static string? FindRolledBackJob(ClusterState state, Service service, Dependency dependency) =>
        dependency.Condition == DependencyCondition.ServiceCompletedSuccessfully
        && service.IsUnderWay() && !service.IsRollback()
        && state.Services.GetValueOrDefault(ServiceIds.Of(service.Stack, dependency.Service))
            is { History: [.., { Message.Length: > 0 } left] }
        && left.SpecRevision == service.SpecRevision ? left.Message : null;

    private static bool IsMet(ClusterState state, Service service, Dependency dependency, IReadOnlySet<string> leaving)
    {
        var id = ServiceIds.Of(service.Stack, dependency.Service);
        if (state.Services.GetValueOrDefault(id) is not { Removing: false } needed)
            return !dependency.Required;
        if (needed.IsAsleep() || FindRolledBackJob(state, service, dependency) is not null)
            return false;
        var (slots, asked) = (state.ReplicasOf(id).Slots, AskedSlots.Of(state, needed));
        return asked.Count == 0 || dependency.Condition switch
        {
            DependencyCondition.ServiceCompletedSuccessfully =>
                slots.Count(s => asked.Contains(s.Key) && HasCompleted(s.Value, needed)) == asked.Count,
            DependencyCondition.ServiceHealthy => slots.Values.Any(s => s.All.Any(r => IsUp(r, leaving) && r.IsServing())),
            _ => slots.Values.Any(s => s.All.Any(r => IsUp(r, leaving) && r.State() is ReplicaState.Running or ReplicaState.Complete)),
        };
    }

    private static bool HasCompleted(SlotReplicas slot, Service service) =>
        slot.Newest is { } newest && newest.State() == ReplicaState.Complete && newest.SpecRevision == service.SpecRevision;

    private static bool IsUp(Replica replica, IReadOnlySet<string> leaving) => replica.Desired == DesiredState.DesiredRunning && !leaving.Contains(replica.Id);

    private static string Name(DependencyCondition condition) => condition switch
    {
        DependencyCondition.ServiceHealthy => "service_healthy",
        DependencyCondition.ServiceCompletedSuccessfully => "service_completed_successfully",
        _ => "service_started",
    };
}
