using Orchestrator.Model.Findings;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Checks;

/// <summary>Warns of an open route below a protected one, because a longer path inherits no protection.</summary>
internal static class OpenPathChecks
{
    /// <summary>Only new pairs count, because a path such as /health is often open on purpose.</summary>
    public static IEnumerable<ChangeFinding> Of(StackChange stack)
    {
        var before = StackChange.ServicesOf(stack.State, stack.Name).Select(service => service.Spec);
        return ChangeFinding.NotesOf(FindingKind.Routes, Describe(stack.Staying).Except(Describe(before)));
    }

    private static IEnumerable<string> Describe(IEnumerable<ServiceSpec> services) =>
        from host in services.SelectMany(service => service.Http).GroupBy(route => route.Host)
        let guarded = host.Where(route => RouteGuards.KeysOf(route).Any()).ToList()
        from route in host.Except(guarded).Where(route => route.NeedsPort())
        let wider = RouteGuards.FindCovering(guarded, route)
        where wider is not null
        select $"the route {HttpRoutes.Name(route)} is open, because it does not inherit the "
            + $"{RouteGuards.KeysOf(wider).First()} of {HttpRoutes.Name(wider)}";
}
