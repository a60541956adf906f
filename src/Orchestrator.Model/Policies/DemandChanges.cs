using Orchestrator.Model.Egress;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>Changes the demands on a stack, and makes its services meet them.</summary>
internal static class DemandChanges
{
    public static bool IsForAllStacks(UpdatePolicyRequest update, int level) => level >= FormatLevel.Fourth
        && update is { Stack: StackDemands.AllStacks, Demands: not null, Allow.Count: 0 }
        && (level >= FormatLevel.Fifth || update.Demands is { HasIsolation: false, Egress: null })
        && update is { HasReplicas: false, HasNanoCpus: false, HasMemoryBytes: false };

    public static string? FindError(DemandsUpdate update, int level)
    {
        if (update is { RemovesEgress: true, Egress: not null })
            return "the egress list cannot be both set and removed";
        if (level < FormatLevel.Fifth && EgressLists.HasInternet(update.Egress))
            return LevelErrors.TooEarly(EgressLists.InternetFeature);
        return IsolationConflicts.ValueErrors(update.Isolation, update.Egress)
            .Concat(IsolationConflicts.ValueErrors(update.Previews, null)).FirstOrDefault();
    }

    public static Demands? Merge(Demands known, DemandsUpdate update, int level)
    {
        var isSameList = level >= FormatLevel.Fifth && EgressLists.AreAlike(update.Egress, known.Egress);
        var demands = new Demands
        {
            Isolation = update.HasIsolation ? update.Isolation : known.Isolation,
            Previews = update.HasPreviews ? update.Previews : known.Previews,
            Egress = update.RemovesEgress ? null : isSameList ? known.Egress : update.Egress?.Clone() ?? known.Egress,
            Exempt = level >= FormatLevel.Fifth && update.HasExempt ? update.Exempt : known.Exempt,
        };
        return demands.CalculateSize() > 0 ? demands : null;
    }

    public static Refusal? Follow(Draft draft, string policy)
    {
        var all = draft.Services.Where(s => !s.Removing && !s.IsEndedRun() && s.IsUnder(policy, draft.Level)).ToList();
        var services = all.FindAll(service => service.Run is null);
        foreach (var stack in services.GroupBy(service => service.Stack))
            if ((StackDemands.Check(draft, stack.Key, stack.Select(service => service.Spec))
                ?? CheckEarlierVersions(draft, stack)) is { } conflict)
                return Refuse.Invalid($"stack {stack.Key} must be changed or removed first: {conflict.Message}"
                    + SuggestExemption(policy, stack.Key));
        if (draft.Level < FormatLevel.Fifth)
            return MakeVersions(draft, services);
        all.ForEach(service => RaiseVersions(draft, service));
        return null;
    }

    private static string SuggestExemption(string policy, string stack) =>
        policy == StackDemands.AllStacks && !PreviewNames.IsPreview(stack)
            ? $"; `orc stack demand {stack} --exempt on` leaves this stack out" : "";

    private static Refusal? CheckEarlierVersions(Draft draft, IEnumerable<Service> services) => (
        from service in draft.Level >= FormatLevel.Fifth ? services : []
        from replica in draft.ReplicasOf(service.Id).All.Where(each => each.IsLive()).DistinctBy(r => r.SpecRevision)
        where replica.SpecRevision != service.SpecRevision
        let conflict = StackDemands.Check(draft, service.Stack, [replica.Spec])
        where conflict is not null
        select Refuse.Invalid($"{conflict.Message}; an earlier version with this setting still runs")).FirstOrDefault();

    // Each version keeps its number and its rollout, so a pause, a promotion or a rollback means what it meant before.
    private static void RaiseVersions(Draft draft, Service service)
    {
        var (demands, next) = (draft.Accounts.DemandsOn(service.Stack), service.Clone());
        next.Spec = demands.RaiseIfPossible(service.Spec);
        foreach (var version in next.History)
            version.Spec = demands.RaiseIfPossible(version.Spec);
        if (!next.Equals(service))
            draft.Put(next);
        ReplicaLimits.Follow(draft, next);
    }

    // Servers of the release before make a new version of each service, and all servers must compute the same state.
    private static Refusal? MakeVersions(Draft draft, List<Service> services)
    {
        foreach (var service in services.Where(s => !StackDemands.Raise(draft, s.Stack, s.Spec).Equals(s.Spec)))
        {
            if (ServiceChanges.Put(draft, service.Stack, service.Spec) is { } refusal)
                return refusal;
            // The version is still that of its deployer, so it must not get the rights of the cluster's owner.
            var next = draft.Service(service.Id)!.Clone();
            next.Rollout?.Confined = service.Rollout?.Confined == true;
            draft.Put(next);
        }
        return null;
    }
}
