using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>A global service has no replica that could wait for a node, so only a warning tells that it ends.</summary>
public static class GlobalWarnings
{
    public static IEnumerable<string> Of(ClusterState state, StackSpec stack) =>
        from spec in stack.Services
        where spec is { Mode: ServiceMode.Global, Constraints.Count: > 0 }
        where state.ReplicasOf(ServiceIds.Of(stack.Name, spec.Name)).All.Any(replica => replica.IsServing())
        where !state.Nodes.Values.Any(node => NodeRules.Allows(new Service { Spec = spec }, node, state.Cluster))
        select $"service {spec.Name} stops everywhere, because no worker meets its constraints "
            + $"[{string.Join(", ", spec.Constraints)}]";
}
