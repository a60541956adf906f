using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Services;

/// <summary>Finds the two ways in which going back touches data: an earlier job runs, or an earlier program gets data
/// that a later one has served. No rollback does the first, and only a person the second.</summary>
public static class DataGuards
{
    /// <summary>Returns the ids of the jobs that must not run when the cluster takes back the version of a service.
    /// </summary>
    public static IEnumerable<string> FindSkippedJobs(ClusterState state, Service service)
    {
        var steps = StartSteps.Of(service.Spec)
            .Select(name => state.Services.GetValueOrDefault(ServiceIds.Of(service.Stack, name))).OfType<Service>()
            .Where(step => step.SpecRevision == service.SpecRevision
                && ReplicasOf(state, step).Any(replica => replica.State() == ReplicaState.Complete));
        // An earlier version that is a server must start, even if the later one was a job.
        return steps.Prepend(service).Where(job => job.LastGood()?.Spec.MayEnd() != false)
            .Where(job => WouldRunJob(state, job)).Select(job => job.Id);
    }

    /// <summary>Returns whether another version of the service would do its work again, although its file does not
    /// allow that for a rollback. Only an ended replica tells a job from a server with <c>restart: no</c>.</summary>
    public static bool WouldRunJob(ClusterState state, Service service) => IsGuardedJob(service.Spec)
        && (ReplicaLimits.RunsToItsEnd(state, service) || service.Rollout?.Skipped == true
            || (!service.Spec.HasClients() && !service.WasServer(state.ReplicasOf(service.Id).All)
                && state.ReplicasOf(service.Id).All.Any(
                    replica => replica.Desired == DesiredState.DesiredRunning && replica.IsDone(service.Spec))));

    /// <summary>The same for a service that a rollback creates anew.</summary>
    public static bool WouldRunJob(ServiceSpec spec, IEnumerable<ServiceSpec> stack) => IsGuardedJob(spec)
        && (spec.Job is not null || stack.Any(new Service { Name = spec.Name }.IsStepOf));

    /// <summary>Returns whether the earlier spec has another program for data that this version has served, although
    /// its file does not allow that.</summary>
    public static bool WouldDowngrade(ClusterState state, Service service, ServiceSpec earlier) =>
        IsGuardedProgram(state, service, earlier) && MayHaveChangedData(state, service);

    /// <summary>The same, but also true while the version starts, because it may be converting its data.</summary>
    public static bool MayDowngrade(ClusterState state, Service service, ServiceSpec earlier) =>
        IsGuardedProgram(state, service, earlier)
        && (MayHaveChangedData(state, service) || ReplicasOf(state, service).Any(replica => replica.RunningMs > 0));

    public static string DescribeSkip(string stack, string job) =>
        $"job {job} does not run again, until you run `orc rollout restart {ServiceIds.Of(stack, job)}`";

    private static bool IsGuardedJob(ServiceSpec spec) =>
        spec.MayEnd() && !spec.IsScheduled() && spec.Rollback?.RunsAgain != true;

    private static bool IsGuardedProgram(ClusterState state, Service service, ServiceSpec earlier) =>
        service.Spec.WritesData() && service.Spec.WithoutDefaults().Update?.FailureAction != FailureAction.Rollback
        && SpecDifference.PinnedImage(service.Spec.Container) != SpecDifference.PinnedImage(earlier.Container)
        && !ReplicaLimits.RunsToItsEnd(state, service) && !PreviewNames.IsPreview(service.Stack);

    // A failed version that has no replicas left may have served before.
    private static bool MayHaveChangedData(ClusterState state, Service service) => !service.IsUnderWay()
        || Versions.FateOf(service, state.ReplicasOf(service.Id).All) is VersionFate.HasServed or VersionFate.Good;

    private static IEnumerable<Replica> ReplicasOf(ClusterState state, Service service) =>
        state.ReplicasOf(service.Id).All.Where(replica => replica.SpecRevision == service.SpecRevision);
}
