using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Routes;

/// <summary>The guards of a route are the options that decide who may use it: <c>allow</c>, <c>basic_auth</c> and
/// <c>forward_auth</c>.</summary>
public static class RouteGuards
{
    public static IEnumerable<string> KeysOf(HttpRoute route)
    {
        if (route.Options?.Allow.Count > 0)
            yield return "allow";
        if (route.Options?.BasicAuth is not null)
            yield return "basic_auth";
        if (route.Options?.ForwardAuth is not null)
            yield return "forward_auth";
    }

    /// <summary>Returns the route that gets the requests for the host and path of another one, or null.</summary>
    public static HttpRoute? FindCovering(IEnumerable<HttpRoute> routes, HttpRoute route) => routes
        .Where(other => other.Host == route.Host && other.Covers(route.Path) && other.Rank() <= route.Rank())
        .MaxBy(other => other.Rank());

    /// <summary>Returns an earlier spec in which each path has the guards that it has now.</summary>
    /// <param name="present">The routes that are served now, of this service and of others.</param>
    /// <param name="own">Those of them that stay if they guard a path below an earlier route.</param>
    public static ServiceSpec Keep(IReadOnlyList<HttpRoute> present, IEnumerable<HttpRoute> own, ServiceSpec earlier)
    {
        if (!present.Any(route => KeysOf(route).Any()))
            return earlier;
        var kept = earlier.Clone();
        foreach (var route in kept.Http)
            if (FindCovering(present, route) is { } now && KeysOf(now).Any())
                CopyGuards(now.Options, route.Options ??= new RouteOptions());
        foreach (var route in own.Where(route => KeysOf(route).Any()))
            if (FindCovering(earlier.Http, route) is { Port: > 0 } wider && wider.Rank() < route.Rank())
                kept.Http.Add(new HttpRoute(route) { Port = route.Port > 0 ? wider.Port : 0 });
        return kept;
    }

    private static void CopyGuards(RouteOptions from, RouteOptions to)
    {
        if (from.Allow.Count > 0)
            to.Allow.Clear();
        to.Allow.Add(from.Allow);
        to.BasicAuth = from.BasicAuth?.Clone() ?? to.BasicAuth;
        to.ForwardAuth = from.ForwardAuth?.Clone() ?? to.ForwardAuth;
    }
}
