using Orchestrator.Model.Findings;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Warns of changes that take effect before the rollout, and so cut off replicas that serve.</summary>
public static class OutageChecks
{
    public static IEnumerable<ChangeFinding> Of(ClusterState state, StackSpec stack) =>
        from spec in stack.Services
        let known = state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, spec.Name))
        where known is not null && state.ReplicasOf(known.Id).All.Any(replica => replica.IsServing())
        let warning = OfConstraints(state, spec) ?? OfTraffic(known.Spec, spec) ?? OfSharedNetwork(state, known, spec)
        where warning is not null
        select new ChangeFinding(FindingKind.Outage, spec.Name, $"service {spec.Name} {warning}");

    private static string? OfConstraints(ClusterState state, ServiceSpec spec) =>
        state.Nodes.Values.Any(node => NodeRules.Allows(new Service { Spec = spec }, node, state.Cluster)) ? null
            : $"stops everywhere, because no worker meets its constraints [{string.Join(", ", spec.Constraints)}]";

    private static string? OfSharedNetwork(ClusterState state, Service known, ServiceSpec next) =>
        (from id in NetworkNames.IdsOf(known.Stack, known.Spec).Except(NetworkNames.IdsOf(known.Stack, next))
         where state.Services.Values.Any(
             other => other.Stack != known.Stack && NetworkNames.IdsOf(other.Stack, other.Spec).Contains(id))
         select $"leaves the network {id}, on which services of other stacks may call it").FirstOrDefault();

    private static string? OfTraffic(ServiceSpec before, ServiceSpec after)
    {
        var hasOtherPort = TargetsOf(before)
            .Join(TargetsOf(after), old => old.Entry, next => next.Entry, (old, next) => old.Port != next.Port)
            .Contains(true);
        return hasOtherPort && after.Update?.BlueGreen != true && !before.Container.Equals(after.Container)
            ? "gets its traffic on the new port at once, also in the old replicas; x-orc-blue-green avoids that gap"
            : null;
    }

    private static IEnumerable<(string Entry, int Port)> TargetsOf(ServiceSpec spec) =>
    [
        .. spec.Http.Select(route => (HttpRoutes.Name(route), route.Port)),
        .. spec.Ports.Where(port => port is { Mode: PortMode.Ingress, Published: > 0 })
            .Select(port => ($"{port.HostIp} {port.Published} {port.Protocol}", port.Target)),
    ];
}
