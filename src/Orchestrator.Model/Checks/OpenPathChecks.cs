using Orchestrator.Model.Findings;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Model.Checks;

/// <summary>Finds an open route below a protected one, because a longer path inherits no protection.</summary>
internal static class OpenPathChecks
{
    private const string Remedy =
        "give it the same guard, or write `allow: [0.0.0.0/0, \"::/0\"]` if everybody may use it";

    /// <summary>Only new pairs count, because a path such as /health is often open on purpose.</summary>
    public static IEnumerable<ChangeFinding> Of(StackChange stack)
    {
        if (stack.IsReturn || PreviewNames.IsPreview(stack.Name) || stack.Services.All(s => s.After.Http.Count == 0))
            return [];
        var present = stack.State.Services.Values.Where(service => service is { Removing: false, Run: null })
            .Select(service => (service.Stack, service.Spec)).ToList();
        var before = Find(present).ToList();
        var known = before.Select(open => open.Problem).ToHashSet();
        var after = present.Where(each => each.Stack != stack.Name)
            .Concat(stack.Staying.Select(spec => (stack.Name, spec)));
        return from open in Find(after)
               where !known.Contains(open.Problem) && !before.Exists(other => IsCopy(stack, open, other))
               select stack.Create(FindingKind.OpenRoute, "", HttpRoutes.Name(open.Route), open.Problem, Remedy)
                   .Identify(HttpRoutes.Name(open.Wider));
    }

    private static IEnumerable<OpenPath> Find(IEnumerable<(string Stack, ServiceSpec Spec)> services) =>
        from host in services.SelectMany(each => each.Spec.Http, (each, route) => (each.Stack, each.Spec, Route: route))
            .GroupBy(each => each.Route.Host)
        let guarded = host.Select(each => each.Route).Where(Restricts).ToList()
        from each in host
        where each.Route.NeedsPort() && !RouteGuards.KeysOf(each.Route).Any()
        let wider = RouteGuards.FindCovering(guarded, each.Route)
        where wider is not null
        select new OpenPath(each.Stack, each.Spec, each.Route, wider);

    public static bool Restricts(HttpRoute route) =>
        RouteGuards.KeysOf(route).Any(key => key != "allow" || !route.Options.Allow.Contains("0.0.0.0/0"));

    // Another host or a second copy of a project opens nothing that its author has not accepted.
    private static bool IsCopy(StackChange stack, OpenPath open, OpenPath other) =>
        open.Service.Name == other.Service.Name
        && (open.Route.Path, open.Wider.Path) == (other.Route.Path, other.Wider.Path)
        && (ServiceChange.HaveOneProgram(open.Service, other.Service) || ProjectTraces.AreSame(
            stack.State.Stacks.GetValueOrDefault(other.Stack)?.Project?.Identity, stack.Put?.Project?.Identity));

    private sealed record OpenPath(string Stack, ServiceSpec Service, HttpRoute Route, HttpRoute Wider)
    {
        public string Problem => $"the route {HttpRoutes.Name(Route)} is open, because it does not inherit the "
            + $"{RouteGuards.KeysOf(Wider).First()} of {HttpRoutes.Name(Wider)}";
    }
}
