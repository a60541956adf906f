using Orchestrator.Model.Images;
using Orchestrator.Model.Jobs;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Updates;

/// <summary>Tells whether and when the cluster gives a service the new digest of its tag.</summary>
/// <param name="Text">The end of a sentence whose subject is the service.</param>
/// <param name="AtMs">The earliest time of the update, or 0 if none is planned.</param>
/// <param name="IsDue">True if nothing in the state keeps the update from beginning now.</param>
public sealed record UpdatePlan(string Text, long AtMs = 0, bool IsDue = false)
{
    /// <param name="pauseMs">The time for which the stack must have been left alone. A client may still wait for the
    /// verdict of its apply.</param>
    public static UpdatePlan Of(ClusterState state, Service service, string digest, long nowMs, long pauseMs)
    {
        var (all, stack) = (ServicesOf(state, service.Stack), state.Stacks.GetValueOrDefault(service.Stack));
        if (FindRejection(all, service, digest) is { } rejection)
            return new UpdatePlan($"skips it, because {rejection}");
        if (service.Spec.AutoUpdate is not { } policy)
            return new UpdatePlan(FindLeader(state, all, service) is { } owner
                ? $"is updated with {owner.Name}" : "gets it with an update, or with the next `orc apply`");
        var firstMs = UpdateRecords.FindFirstSightMs(service, digest);
        var ripeMs = (firstMs ?? nowMs) + policy.AgeMs();
        if (UpdateWindow.FindOpenMs(policy, Math.Max(nowMs, ripeMs)) is not { } atMs)
            return new UpdatePlan("has a window that never opens");
        if (ripeMs > nowMs || firstMs is null)
            return new UpdatePlan("waits for the minimum age", atMs);
        if (atMs > nowMs)
            return new UpdatePlan("waits for the window", atMs);
        var lastMs = all.Where(other => other.Run is null).Select(other => other.Rollout?.FinishedMs ?? 0)
            .Append(stack?.UpdatedMs ?? 0).Where(ms => Math.Abs(nowMs - ms) < pauseMs).DefaultIfEmpty().Max();
        var peers = UpdateGroups.PeersOf(state, service, isAutomatic: true);
        if ((FindRollout(all) ?? FindCommit(state.Sources.Values, service)
            ?? FindDependency(all.Except(peers), service, digest) ?? FindIllness(state, service)
            ?? FindIllPeer(state, peers)) is { } reason)
            return new UpdatePlan($"waits, because {reason}", atMs);
        return lastMs > 0 ? new UpdatePlan("waits, because its stack has just changed", lastMs + pauseMs)
            : new UpdatePlan("is updated now", atMs, IsDue: true);
    }

    public static List<Service> ServicesOf(ClusterState state, string stack) =>
        [.. state.Services.Values.Where(service => service.Stack == stack)];

    /// <summary>Returns the steps of <c>pre_start</c> that get each new digest together with the service.</summary>
    public static IEnumerable<Service> StepsOf(IEnumerable<Service> all, Service service) =>
        all.Where(step => step is { Removing: false, Run: null } && UpdateSpecs.IsStepOf(service.Spec, step.Spec));

    /// <summary>Returns why the stack does not want the digest, or null. One service's failure counts for all.
    /// </summary>
    public static string? FindRejection(IEnumerable<Service> all, Service service, string digest) =>
        (from other in all
         let rejected = UpdateRecords.FindRejected(other, digest)
         where rejected is not null
         orderby other.Id != service.Id
         select rejected.HasFailed ? $"it has failed in {other.Id}" : $"{other.Id} was rolled back from it")
        .FirstOrDefault();

    /// <summary>Checks what may have changed between the leader's decision and its change.</summary>
    internal static bool Allows(IReadOnlyList<Service> all, Service service, string digest) =>
        service.Spec.AutoUpdate is not null && FindRejection(all, service, digest) is null && FindRollout(all) is null;

    /// <summary>A commit that is being built would be applied on top of a digest that has not proven itself.</summary>
    internal static string? FindCommit(IEnumerable<GitSource> sources, Service service) =>
        sources.SelectMany(source => source.Runs)
            .Any(run => run.Stack == service.Stack && run.State == GitRunState.Deploying)
            ? "a commit is being deployed" : null;

    private static Service? FindLeader(ClusterState state, List<Service> all, Service service) => all.Find(owner =>
        owner is { Spec.AutoUpdate: not null, Removing: false, Run: null }
        && (UpdateSpecs.IsStepOf(owner.Spec, service.Spec)
            || UpdateGroups.PeersOf(state, owner, isAutomatic: true).Any(peer => peer.Id == service.Id)));

    private static string? FindRollout(IEnumerable<Service> all) =>
        all.Where(service => service is { Removing: false, Run: null } && service.IsUnderWay())
            .Select(service => $"a rollout of {service.Id} is under way").FirstOrDefault();

    // A migration must have the new version before the service that needs it.
    private static string? FindDependency(IEnumerable<Service> all, Service service, string digest) =>
        (from other in all
         where other is { Removing: false, Spec.AutoUpdate: not null }
         where other.Spec.Container.Image == service.Spec.Container.Image && other.Spec.Container.ImageDigest != digest
         where service.Spec.DependsOn.Any(dependency => dependency.Service == other.Name)
         select $"{other.Id} is updated first").FirstOrDefault();

    // Without serving replicas, a rollout would prove nothing, or would blame the new digest for an old fault.
    private static string? FindIllness(ClusterState state, Service service)
    {
        // Only a healthy service falls asleep, and the update wakes it.
        if (service.Spec.IsScheduled() || service.IsAsleep())
            return null;
        var (asked, slots) = (AskedSlots.Of(state, service), state.ReplicasOf(service.Id).Slots);
        if (asked.Count == 0)
            return "it has no replica";
        return slots.Count(slot => asked.Contains(slot.Key) && IsWell(service, slot.Value)) == asked.Count ? null
            : "not all of its replicas serve";
    }

    private static string? FindIllPeer(ClusterState state, IEnumerable<Service> peers) => peers
        .Where(peer => AskedSlots.Of(state, peer).Count > 0 && FindIllness(state, peer) is not null)
        .Select(peer => $"{peer.Id} is updated with it, and not all of its replicas serve").FirstOrDefault();

    private static bool IsWell(Service service, SlotReplicas slot) => slot.All.Any(replica => replica.IsServing())
        || slot.Newest?.IsDone(service.Spec) == true;
}
