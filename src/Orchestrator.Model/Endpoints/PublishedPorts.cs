using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Endpoints;

internal static class PublishedPorts
{
    /// <summary>Refuses the ports and routes of a service that another one holds.</summary>
    public static Refusal? AnyConflict(Draft draft, string stack, ServiceSpec spec) =>
        draft.Service(ServiceIds.Of(stack, spec.Name)) is { Down: true } ? null
            : Conflict(draft, stack, spec) ?? RouteConflict(draft.Services, stack, spec);

    public static Refusal? Conflict(Draft draft, string stack, ServiceSpec spec)
    {
        var own = ServiceIds.Of(stack, spec.Name);
        if (spec.Ports.Count == 0)
            return null;
        var asked = spec.Ports.ToLookup(port => port.Published);
        foreach (var other in draft.Services.Where(s => s.Id != own && !s.Removing && !s.GivesWayTo(stack)))
            foreach (var held in HeldBy(other).Where(held => held.Published != 0))
                if (asked[held.Published].FirstOrDefault(p => Ports.Clash(p, held, sameService: false)) is { } port)
                    return Refuse.Conflict($"service {spec.Name} of stack {stack}: port {Ports.Name(port)} is already published by "
                        + $"service {other.Name} of stack {other.Stack}; publish another port");
        return null;
    }

    /// <summary>Returns whether the service gets other ports when this stack asks for its present ones.</summary>
    public static bool GivesWayTo(this Service holder, string stack) =>
        PreviewNames.IsPreview(holder.Stack) && !PreviewNames.IsPreview(stack);

    /// <summary>Refuses HTTP routes that conflict with routes or published ports of other services.</summary>
    public static Refusal? RouteConflict(IEnumerable<Service> services, string stack, ServiceSpec spec)
    {
        if (spec.Http.Count + spec.Ports.Count == 0)
            return null;
        var own = ServiceIds.Of(stack, spec.Name);
        var clash = services.Where(s => s.Id != own && !s.Removing)
            .SelectMany(s => SpecsOf(s).Select(held => HttpRoutes.Clash(spec, held, $"service {s.Name} of stack {s.Stack}"))).FirstOrDefault(c => c is not null);
        return clash is null ? null : Refuse.Conflict($"service {spec.Name} of stack {stack}: {clash}");
    }

    public static IEnumerable<PortSpec> HeldBy(Service service) => SpecsOf(service).SelectMany(s => s.Ports);

    private static IEnumerable<ServiceSpec> SpecsOf(Service service) => service.Down ? []
        : service.HasNoTraffic() && service.VersionWithTraffic() is { } old ? [service.Spec, old.Spec] : [service.Spec];
}
