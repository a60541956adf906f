using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Routes;

/// <summary>The guards of a route are the options that decide who may use it: <c>allow</c>, <c>basic_auth</c> and
/// <c>forward_auth</c>.</summary>
public static class RouteGuards
{
    public const string Remedy = "--open-routes takes that back";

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

    /// <summary>Returns an earlier spec in which each path has those kinds of guards, too, that only later versions
    /// have given it.</summary>
    /// <param name="present">The routes that are served now, of this service and of others.</param>
    /// <param name="own">Those of them that stay if they guard a path below an earlier route.</param>
    /// <param name="level">A format level. Below the seventh, the later guard of a kind replaces the earlier one.
    /// </param>
    public static ServiceSpec Keep(
        IReadOnlyList<HttpRoute> present, IEnumerable<HttpRoute> own, ServiceSpec earlier,
        int level = FormatLevel.Newest)
    {
        if (!present.Any(route => KeysOf(route).Any()))
            return earlier;
        var (kept, returns) = (earlier.Clone(), level >= FormatLevel.Seventh);
        foreach (var (route, old) in kept.Http.Zip(earlier.Http))
            if (FindCovering(present, route) is { } now && KeysOf(now).Any())
                Merge(route, now.Options, returns ? old.Options : null);
        foreach (var route in own.Where(route => KeysOf(route).Any()))
            if (FindCovering(earlier.Http, route) is { Port: > 0 } wider && wider.Rank() < route.Rank()
                && (!returns || KeysOf(route).Except(KeysOf(wider)).Any()))
            {
                var below = new HttpRoute(route) { Port = route.Port > 0 ? wider.Port : 0 };
                kept.Http.Add(returns ? Merge(below, [wider.Options]) : below);
            }
        return kept;
    }

    /// <summary>Returns sentences for the routes and ports with guards that they lacked in the earlier spec.</summary>
    public static IEnumerable<string> DescribeKept(ServiceSpec earlier, ServiceSpec kept) =>
        DescribeRoutes(earlier, kept).Concat(PortGuards.DescribeKept(earlier, kept));

    private static IEnumerable<string> DescribeRoutes(ServiceSpec earlier, ServiceSpec kept) =>
        from route in kept.Http
        let old = earlier.Http.FirstOrDefault(each => HttpRoutes.Name(each) == HttpRoutes.Name(route))
            ?? FindCovering(earlier.Http, route)
        let keys = old is null ? [] : KeysOf(route).Except(KeysOf(old)).ToList()
        where keys.Count > 0
        select $"route {HttpRoutes.Name(route)} of service {kept.Name} keeps its later {string.Join(" and ", keys)}";

    // The last guard of a kind wins.
    private static HttpRoute Merge(HttpRoute route, params IEnumerable<RouteOptions?> sources)
    {
        foreach (var options in sources.OfType<RouteOptions>())
            CopyGuards(options, route.Options ??= new RouteOptions());
        return route;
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
