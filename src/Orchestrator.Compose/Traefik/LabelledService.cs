using Orchestrator.Compose.Fields;

namespace Orchestrator.Compose.Traefik;

/// <summary>The labels for Traefik of one service, sorted by what they define.</summary>
internal sealed class LabelledService
{
    private readonly LabelGroup _rest;
    private readonly List<LabelGroup> _balancers;
    private readonly string? _port;

    /// <param name="port">The lowest port that the service exposes or publishes, or null.</param>
    public LabelledService(IReadOnlyList<Label> labels, string? port)
    {
        (_rest, _port) = (new LabelGroup("traefik", labels), port);
        Routers = _rest.TakeGroups("http.routers.");
        Middlewares = _rest.TakeGroups("http.middlewares.");
        _balancers = _rest.TakeGroups("http.services.");
        _rest.Ignore("docker.network", "swarm.network", "docker.lbswarm", "swarm.lbswarm");
        _rest.IgnoreIf("constraint-label", "traefik-public");
        _rest.IgnoreIf("enable", "true");
    }

    public Field Place => _rest.First.Field;

    public IReadOnlyList<LabelGroup> Routers { get; }

    public IReadOnlyList<LabelGroup> Middlewares { get; }

    /// <summary>The port of a router that no label names, if the image may well expose a lower one.</summary>
    public string? GuessedPort { get; private set; }

    public bool IsDisabled => Has("enable=false");

    public bool IsEnabled => Has("enable=true");

    /// <summary>Refuses the labels for TCP, for UDP and of Traefik 1.</summary>
    public void RefuseRest() => _rest.RefuseRest();

    /// <summary>Sets the port and the other options that Traefik has at its service.</summary>
    public void TranslateBalancer(LabelGroup router, RouteText route)
    {
        var labels = FindBalancer(router);
        var port = labels.Take("loadbalancer.server.port");
        if (port is null && _port != "80")
            GuessedPort = _port;
        route.Set("port", port ?? router.First, port?.Value ?? _port ?? throw router.First.Refuse(
            "its port is unknown; add `expose`, or the label traefik.http.services.NAME.loadbalancer.server.port"));
        labels.IgnoreIf("loadbalancer.server.scheme", "http");
        route.Set("scheme", labels.Take("loadbalancer.server.scheme"));
        labels.IgnoreIf("loadbalancer.passHostHeader", "true");
        TranslateSticky(new($"{labels.Name}.loadbalancer.sticky", labels.TakeBelow("loadbalancer.sticky.")), route);
        labels.Ignore("loadbalancer.sticky");
        labels.RefuseRest();
    }

    private bool Has(string label) =>
        _rest.All.Any(l => $"{l.Key}={l.Value}".Equals(label, StringComparison.OrdinalIgnoreCase));

    private LabelGroup FindBalancer(LabelGroup router) =>
        router.Take("service") is { } named ? LabelGroup.Find(_balancers, "service", named.Value, named)
        : _balancers switch
        {
            [] => new("", []),
            [var only] => new(only.Name, only.All),
            _ => throw router.First.Refuse("it does not say which of several services it uses"),
        };

    private static void TranslateSticky(LabelGroup labels, RouteText route)
    {
        if (labels.All.Count == 0 || labels.Take("cookie") is { IsTrue: false })
            return;
        var age = labels.Take("cookie.maxAge");
        route.Set("sticky/cookie", labels.Take("cookie.name"));
        route.Set("sticky/same_site", labels.Take("cookie.sameSite"));
        route.Set("sticky/max_age", age ?? labels.First, age?.Duration ?? "0s");
        labels.Ignore("cookie.secure", "cookie.httpOnly");
        labels.RefuseRest();
    }
}
