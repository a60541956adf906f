using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>An apply that the cluster takes back as a whole. The reconciler returns a failed service at once, and the
/// rest of the stack follows here, because that needs the rights of the author and the answers of nodes.</summary>
/// <param name="Target">The apply before the failed one.</param>
public sealed record FailedRelease(StackApply Failed, StackApply Target, ReturnPlan Plan)
{
    public const string User = "cluster:rollback";

    private const int CrashesOfSuccessor = 4;

    /// <summary>True while a job of the release runs for the first time, because it may be half done.</summary>
    public bool AwaitsJob { get; private init; }

    /// <summary>True if a deployer has made a part of the stack. A failure must not bring back what the cluster's
    /// owner has not permitted.</summary>
    public bool IsConfined { get; private init; }

    /// <summary>The time at which a service of the apply last got another version.</summary>
    public long SinceMs { get; private init; }

    /// <summary>Returns whether the cluster has taken back a version that this change has made.</summary>
    public static bool WasTakenBack(ClusterState state, string stack, ulong revision) =>
        state.Histories.GetValueOrDefault(stack)?.Applies.LastOrDefault(apply => apply.Revision == revision) is { } made
        && (state.Histories[stack].Applies[^1].Failure?.Revision == revision
            || ServicesOf(state, made).Any(service => service.FindRolledBackVersion()?.SpecRevision == revision));

    /// <summary>Returns null if the last apply has not failed, or if nothing of it is left.</summary>
    /// <param name="findHeldFailure">Returns the failure of a paused service that may go back with its stack.</param>
    public static FailedRelease? Find(
        ClusterState state, string stack, Func<ClusterState, Service, string?>? findHeldFailure = null)
    {
        if (state.Histories.GetValueOrDefault(stack)?.Applies
                is not [.., var target, { RollbackRights: not RollbackRights.None } last] applies
            || FindFailure(state, last, findHeldFailure) is not { } failure || !IsLeftBySource(state, last))
            return null;
        var present = PresentStacks.WithVersions(state, stack);
        var earlier = new EarlierRelease(state, target, last, present).Compose();
        var plan = new WayBack(state, earlier) { Failed = failure.Services }.Plan();
        var stopped = ServicesOf(state, last).Where(service => service.Stopped).Select(service => service.Name);
        return AreAlike(plan.Spec, present) ? null
            : new FailedRelease(last, target, plan with { Failure = failure, Unstarted = [.. stopped] })
            {
                AwaitsJob = ServicesOf(state, last).Any(service => IsWorking(state, service, last)),
                IsConfined = applies.Any(apply => apply.RollbackRights == RollbackRights.Deployer),
                SinceMs = ServicesOf(state, last).Max(service => service.Rollout?.StartedMs ?? 0),
            };
    }

    private static IEnumerable<Service> ServicesOf(ClusterState state, StackApply apply) => apply.Spec.Services
        .Select(spec => state.Services.GetValueOrDefault(ServiceIds.Of(apply.Stack, spec.Name))).OfType<Service>()
        .Where(service => !service.Removing);

    private static ReleaseFailure? FindFailure(
        ClusterState state, StackApply apply, Func<ClusterState, Service, string?>? findHeldFailure)
    {
        var failed = (from service in ServicesOf(state, apply)
                      let reason = FindReason(state, service, apply.Revision)
                          ?? (service.SpecRevision == apply.Revision ? findHeldFailure?.Invoke(state, service) : null)
                      where reason is not null
                      select (service.Name, Reason: reason)).ToList();
        return failed.Count == 0 ? null : new ReleaseFailure
        {
            Revision = apply.Revision, Services = { failed.Select(each => each.Name) }, Reason = failed[0].Reason,
        };
    }

    private static string? FindReason(ClusterState state, Service service, ulong revision)
    {
        if (service.FindLeftVersion() is { } left)
            return left.SpecRevision == revision && Versions.FateOf(left) == VersionFate.Failed ? left.Message : null;
        return service.SpecRevision == revision && service.AwaitedEntries.Count > 0
            && service.Spec.Update?.FailureAction == FailureAction.Rollback ? FindCrashes(state, service) : null;
    }

    // A new service has no earlier version. But one that takes the routes of a removed service is its next version.
    private static string? FindCrashes(ClusterState state, Service service) =>
        (from slot in state.ReplicasOf(service.Id).Slots.Values
         where slot.Newest?.FailuresInRow >= CrashesOfSuccessor
         from ended in slot.All.Where(replica => !replica.IsLive()).TakeLast(1)
         select $"{service.Name}.{ended.Slot} failed: {RestartRule.Reason(ended)}").FirstOrDefault();

    // A run takes back its own apply, unless it has ended before the failure.
    private static bool IsLeftBySource(ClusterState state, StackApply apply) => apply.Origin is not { } origin
        || (state.Sources.GetValueOrDefault(origin.Source) is { Settings.KeepsFailed: false } source
            && source.Runs.Any(run => run.Number == origin.Run && run.State == GitRunState.Succeeded));

    private static bool AreAlike(StackSpec earlier, StackSpec present) =>
        earlier.Services.Count == present.Services.Count && earlier.Services.All(spec =>
            present.Services.FirstOrDefault(other => other.Name == spec.Name) is { } now
            && ServiceFields.Differences(now.WithoutDefaults(), spec.WithoutDefaults()).Count == 0);

    private static bool IsWorking(ClusterState state, Service service, StackApply apply) =>
        service.SpecRevision == apply.Revision && DataGuards.WouldRunJob(state, service)
        && state.ReplicasOf(service.Id).All.Any(replica => replica.IsLive() && replica.IsPlaced()
            && replica.SpecRevision == apply.Revision && replica.FailuresInRow == 0);
}
