using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>Keeps replicas from running with a permit that their stack has lost. They start again when it returns.
/// </summary>
public static class WithdrawnPermits
{
    /// <summary>Returns what the services of a stack and of its previews lose by a change of its permits.</summary>
    /// <param name="imageNeed">Returns the need of a spec for its image, or null.</param>
    public static IEnumerable<WithdrawPermits> Find(
        ClusterState before, ClusterState after, string stack, Func<string, ServiceSpec, Need?> imageNeed) =>
        from service in before.Services.Values
        where PreviewNames.RootOf(service.Stack) == stack && service is not { Removing: true, Handover: null }
            && !IsOfOwner(before, service)
        let lost = (
            from spec in before.ReplicasOf(service.Id).All.Where(r => r.IsLive()).Select(r => r.Spec)
                .Append(service.Spec).Distinct()
            from need in StackNeeds.OfSpec(before, service.Stack, spec).Append(imageNeed(service.Stack, spec))
            where need is not null && Allows(before, service, need) && !Allows(after, service, need)
            select Describe(need, spec)).Distinct().ToList()
        where lost.Count > 0
        select new WithdrawPermits { ServiceId = service.Id, Permits = { lost } };

    public static string Explain(string stack, WithdrawnPermit lost) =>
        $"the permission {NeedOf(lost).Permit} was withdrawn; apply the stack without what needs it, or run "
        + $"`orc stack allow {PreviewNames.RootOf(stack)} {Need.Quote(NeedOf(lost).Permit)}`";

    /// <summary>Returns the reason why no replica with this spec may be placed, or null. A run follows its job.
    /// </summary>
    internal static Explanation? WaitsFor(ClusterState state, Service service, ServiceSpec spec)
    {
        var job = service.Run is null ? null : state.Services.GetValueOrDefault(service.Run.ServiceId);
        if (service.Withdrawn.Count == 0 && job is not { Withdrawn.Count: > 0 })
            return null;
        var lost = service.Withdrawn.Concat(job?.Withdrawn ?? []).FirstOrDefault(
            each => !Allows(state, service, NeedOf(each)) && Uses(state, service.Stack, spec, each));
        return lost is null ? null : Explanation.PreviewBlocked(Explain(service.Stack, lost));
    }

    internal static Refusal? Apply(Draft draft, WithdrawPermits withdraw)
    {
        if (draft.Service(withdraw.ServiceId) is not { } service)
            return null;
        draft.Put(new Service(service) { Withdrawn = { withdraw.Permits.Except(service.Withdrawn) } });
        foreach (var replica in draft.ReplicasOf(service.Id).All.Where(r => r.IsLive() && r.IsPlaced()).ToList())
            if (withdraw.Permits.Any(lost => Uses(draft.Before, service.Stack, replica.Spec, lost)))
                draft.Stop(replica);
        return null;
    }

    /// <summary>The cluster's owner needs no permits, so a new version from that owner may run.</summary>
    internal static void NoteApply(Draft draft, Change change, Operation operation)
    {
        if (change.Actor?.Confined == true || operation.PutStack?.Spec.Name is not { } stack)
            return;
        foreach (var service in draft.Services
            .Where(s => s.Withdrawn.Count > 0 && s.Stack == stack && s.SpecRevision == draft.Revision).ToList())
        {
            var next = service.Clone();
            next.Withdrawn.Clear();
            draft.Put(next);
        }
    }

    // No record tells who has applied a version to which a service has returned, or who has started a single run.
    private static bool IsOfOwner(ClusterState state, Service service) =>
        (service.Run is null ? service : state.Services.GetValueOrDefault(service.Run.ServiceId))?.Rollout
            is { Confined: false, RolledBack: 0 };

    private static bool Allows(ClusterState state, Service service, Need need) =>
        Permits.Allow(PreviewPermits.Of(state, service.Stack), need);

    private static bool Uses(ClusterState state, string stack, ServiceSpec spec, WithdrawnPermit lost) =>
        lost.Image.Length > 0 ? spec.Container.Image.Split('@')[0] == lost.Image
            : StackNeeds.OfSpec(state, stack, spec).Any(need => need.Permit == NeedOf(lost).Permit);

    private static WithdrawnPermit Describe(Need need, ServiceSpec spec) => new WithdrawnPermit
    {
        Kind = need.Kind, Value = need.Value, Image = need.Kind == "image" ? spec.Container.Image.Split('@')[0] : "",
    };

    private static Need NeedOf(WithdrawnPermit lost) => new Need("", lost.Kind, lost.Value);
}
