using Orchestrator.Model.Isolating;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>Changes the demands on a stack, and gives its services new versions that meet them.</summary>
internal static class DemandChanges
{
    public static bool IsForAllStacks(UpdatePolicyRequest update, int level) => level >= FormatLevel.Fourth
        && update is { Stack: StackDemands.AllStacks, Demands: { HasIsolation: false, Egress: null }, Allow.Count: 0 }
        && update is { HasReplicas: false, HasNanoCpus: false, HasMemoryBytes: false };

    public static string? FindError(DemandsUpdate update) => update is { RemovesEgress: true, Egress: not null }
        ? "the egress list cannot be both set and removed"
        : IsolationConflicts.ValueErrors(update.Isolation, update.Egress)
            .Concat(IsolationConflicts.ValueErrors(update.Previews, null)).FirstOrDefault();

    public static Demands? Merge(Demands known, DemandsUpdate update)
    {
        var demands = new Demands
        {
            Isolation = update.HasIsolation ? update.Isolation : known.Isolation,
            Previews = update.HasPreviews ? update.Previews : known.Previews,
            Egress = update.RemovesEgress ? null : update.Egress?.Clone() ?? known.Egress,
        };
        return demands.CalculateSize() > 0 ? demands : null;
    }

    /// <summary>Runs stay as they began, because they may be half done.</summary>
    public static Refusal? Follow(Draft draft, string policy)
    {
        var services = draft.Services.Where(s => s is { Removing: false, Run: null } && s.IsUnder(policy)).ToList();
        foreach (var stack in services.GroupBy(service => service.Stack))
            if (StackDemands.Check(draft, stack.Key, stack.Select(service => service.Spec)) is { } conflict)
                return Refuse.Invalid($"stack {stack.Key} must be changed or removed first: {conflict.Message}");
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
