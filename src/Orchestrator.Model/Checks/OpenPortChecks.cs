using Orchestrator.Model.Findings;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Checks;

/// <summary>Finds published ports that lead past the guard of a route.</summary>
internal static class OpenPortChecks
{
    /// <summary>Only new pairs count, so that a team that wants one accepts it once.</summary>
    public static IEnumerable<ChangeFinding> Of(StackChange stack) =>
        from service in stack.Services
        let known = Find(service.Before?.Spec).Select(pair => pair.Port.Published).ToHashSet()
        from pair in Find(service.After)
        where !known.Contains(pair.Port.Published)
        select stack.Create(
            FindingKind.OpenPort, service.After.Name, Ports.Name(pair.Port),
            $"port {pair.Port.Published} of service {service.After.Name} serves everybody without the "
            + $"{RouteGuards.KeysOf(pair.Route).First()} of the route {HttpRoutes.Name(pair.Route)}",
            $"remove the port, publish it at 127.0.0.1, or give it `{PortGuards.Key}`").Identify("");

    private static IEnumerable<(PortSpec Port, HttpRoute Route)> Find(ServiceSpec? spec) =>
        from routes in (spec?.Http ?? []).Where(OpenPathChecks.Restricts).GroupBy(route => route.Port)
        from port in spec!.Ports
        where port.Protocol == Protocol.Tcp && port.Target == routes.Key && PortGuards.IsOpen(port)
        select (port, routes.First());
}
