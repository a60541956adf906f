using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Warns of changes that cut a service off from its callers in other stacks.</summary>
public static class OutageChecks
{
    public static IEnumerable<ChangeFinding> Of(ClusterState state, StackSpec stack) =>
        from spec in stack.Services
        let known = state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, spec.Name))
        where known is not null && state.ReplicasOf(known.Id).All.Any(replica => replica.IsServing())
        from id in NetworkNames.IdsOf(stack.Name, known.Spec).Except(NetworkNames.IdsOf(stack.Name, spec))
            .Where(id => IsUsedByOthers(state, stack.Name, id)).Take(1)
        select new ChangeFinding(
            FindingKind.Outage, spec.Name,
            $"service {spec.Name} leaves the network {id}, on which services of other stacks may call it");

    private static bool IsUsedByOthers(ClusterState state, string stack, string network) => state.Services.Values
        .Any(other => other.Stack != stack && NetworkNames.IdsOf(other.Stack, other.Spec).Contains(network));
}
