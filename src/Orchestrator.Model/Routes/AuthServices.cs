using Orchestrator.Model.Findings;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Routes;

/// <summary>Finds the services that the URLs of <c>forward_auth</c> name.</summary>
public static class AuthServices
{
    /// <summary>Returns the endpoints that have routes, and those that these routes ask.</summary>
    public static IEnumerable<ServiceEndpoint> WithRouted(IEnumerable<ServiceEndpoint> all) =>
        all.Where(e => e.Http.Count > 0)
            .SelectMany(e => e.Http.SelectMany(route => Named(all, e, route)).Prepend(e)).DistinctBy(e => e.ServiceId);

    /// <summary>Returns the services with the URL's host as their name. The route's own stack has precedence, so that
    /// no other stack can take over the decision. Other stacks must share a network with the route's service.</summary>
    public static IReadOnlyList<ServiceEndpoint> Named(
        IEnumerable<ServiceEndpoint> all, ServiceEndpoint owner, HttpRoute route)
    {
        if (!Uri.TryCreate(route.Options?.ForwardAuth?.Url, UriKind.Absolute, out var url))
            return [];
        var named = all.Where(e => NamesOf(e).Contains(url.Host, StringComparer.OrdinalIgnoreCase)).ToList();
        var own = named.FindAll(e => e.Stack == owner.Stack);
        // Another stack could give itself the name of a server outside the cluster.
        return own.Count > 0 || url.Host.Contains('.') ? own
            : named.FindAll(e => e.Networks.Any(n => owner.Networks.Any(o => o.NetworkId == n.NetworkId)));
    }

    /// <summary>Returns whether a service of the stack has an endpoint with this name.</summary>
    public static bool IsInStack(StackSpec stack, string host) =>
        stack.Services.Any(service => IsNamed(stack.Name, service, host));

    /// <summary>Warns of hosts without a dot that no service has, because they are probably misspelt.</summary>
    public static IEnumerable<ChangeFinding> Warnings(
        ClusterState state, StackSpec stack, IReadOnlyList<ServiceSpec> all) =>
        from service in stack.Services
        from route in service.Http
        let host = Uri.TryCreate(route.Options?.ForwardAuth?.Url, UriKind.Absolute, out var url) ? url.Host : null
        where host is not (null or "localhost") && !host.Any(c => c is '.' or ':')
        where !IsInStack(new StackSpec { Name = stack.Name, Services = { all } }, host)
        where !state.Services.Values.Any(other => other.Stack != stack.Name && IsNamed(other.Stack, other.Spec, host))
        select new ChangeFinding(
            FindingKind.Routes, service.Name,
            $"service {service.Name}: forward_auth asks '{host}', but no service has this name");

    private static bool IsNamed(string stack, ServiceSpec service, string host) =>
        service is { Networks.Count: > 0, Job: null }
        && NamesOf(stack, service.Name, service.Networks.SelectMany(n => n.Aliases))
            .Contains(host, StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<string> NamesOf(ServiceEndpoint service) =>
        NamesOf(service.Stack, service.Name, service.Networks.SelectMany(n => n.Aliases));

    private static IEnumerable<string> NamesOf(string stack, string name, IEnumerable<string> aliases) =>
        PreviewNames.InnerNamesOf(stack).SelectMany(own => new[] { $"{name}.{own}", $"{own}_{name}" })
            .Prepend(name).Concat(aliases);
}
