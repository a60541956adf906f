using Google.Protobuf;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Http.Options;

/// <summary>Turns the options of routes into steps, in the order that the manual gives.</summary>
internal sealed class RouteSteps(Func<string, Task<byte[]?>> secrets)
{
    // Tables are made anew whenever a replica starts, but steps must keep their rate limits and accepted passwords.
    // The key has no host, so that the hosts of a route share them.
    private Dictionary<(string Service, string Path, int Port, RouteOptions Options), RouteStep[]> _known = [];

    public void Attach(RouteTable<HttpBackend> table)
    {
        (var before, _known) = (_known, []);
        var hasOptions = table.Destinations.Any(d => d.Route.Options is not null);
        var guardedHosts = table.Destinations.Where(d => d.Route.IsProtected()).Select(d => d.Route.Host).ToHashSet();
        var guarded = table.Destinations.Where(d => d.Route.IsProtected())
            .ToLookup(d => (d.ServiceId, d.Route.ContainerPort()), d => d.Route);
        foreach (var destination in hasOptions ? table.Destinations : [])
        {
            var route = destination.Route;
            if (route.Options is { } options
                && (destination.ServiceId, route.Path, route.ContainerPort(), options) is var key)
                destination.Steps = _known[key] = _known.GetValueOrDefault(key) ?? before.GetValueOrDefault(key)
                    ?? Create(destination.ServiceId, route);
            HttpRoute[] siblings = [.. guarded[(destination.ServiceId, route.ContainerPort())]];
            if (siblings.SelectMany(UserHeaders).Distinct().ToDictionary(name => name, _ => "") is { Count: > 0 } names)
                destination.Steps = [new RequestHeaderStep(names), .. destination.Steps];
            if (route.ChangesPath() || table.RoutesOf(route.Host).Any(r => r.IsProtected())
                || (route.Host[0] == '*' && guardedHosts.Any(host => host.AsSpan().EndsWith(route.Host.AsSpan(1)))))
                destination.Steps = [new PathGuardStep(table, route, siblings), .. destination.Steps];
        }
    }

    // A program trusts these headers on all its routes. It checks credentials itself, so those may come from clients.
    private static IEnumerable<string> UserHeaders(HttpRoute route) =>
        (route.Options.ForwardAuth?.CopyHeaders ?? []).Append(route.Options.BasicAuth?.UserHeader ?? "")
            .Except(["", "Authorization", "Cookie"], StringComparer.OrdinalIgnoreCase);

    private RouteStep[] Create(string service, HttpRoute route)
    {
        var options = route.Options;
        // A newer server may send values that this node does not know.
        if (OptionRules.Check(options).Any() || !RouteOptions.Parser.WithDiscardUnknownFields(true)
            .ParseFrom(options.ToByteString()).Equals(options))
            return [new FixedStep(OwnAnswer.Because(503, "this node does not know an option of the route"))];
        RouteStep?[] steps =
        [
            options.ErrorPage is { } page ? new ErrorPageStep(page.Version, secrets) : null,
            options.ResponseHeaders.Count > 0 || options.Hsts is not null ? new ResponseHeaderStep(options) : null,
            options.Allow.Count > 0 ? new AllowStep(options.Allow) : null,
            options.RateLimit is { } limit ? new RateLimitStep(limit) : null,
            options.Redirect is { } redirect ? new RedirectStep(redirect) : null,
            route.ContainerPort() == 0 ? new FixedStep(OwnAnswer.Because(404, "the route only redirects")) : null,
            options.Cors is { } cors ? new CorsStep(cors) : null,
            options.BasicAuth is { } basic ? new BasicAuthStep(basic, secrets) : null,
            options.ForwardAuth is { } forward ? new ForwardAuthStep(forward) : null,
            options.MaxBodyBytes > 0 ? new BodySizeStep(options.MaxBodyBytes) : null,
            route.ChangesPath() ? new PathStep(options) : null,
            options.RequestHeaders.Count > 0 ? new RequestHeaderStep(options.RequestHeaders) : null,
            options.Sticky is { } sticky ? new StickyStep(sticky, service) : null,
            options.Scheme != BackendScheme.Http ? new SchemeStep(options, service, secrets) : null,
            options.Compress ? new CompressStep() : null,
        ];
        return [.. steps.OfType<RouteStep>()];
    }
}
