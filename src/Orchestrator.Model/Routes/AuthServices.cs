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

    private static IEnumerable<string> NamesOf(ServiceEndpoint service) =>
    [
        service.Name, $"{service.Name}.{service.Stack}", $"{service.Stack}_{service.Name}",
        .. service.Networks.SelectMany(n => n.Aliases),
    ];
}
