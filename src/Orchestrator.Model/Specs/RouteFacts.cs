namespace Orchestrator.Model.Specs;

/// <summary>Answers the questions about a route's options that servers, agents and compose files share.</summary>
public static class RouteFacts
{
    /// <summary>The ways to treat Traefik's labels. The first is the default.</summary>
    public static IReadOnlyList<string> LabelModes { get; } = ["warn", "routes", "ignore"];

    public static PathMatch Match(this HttpRoute route) => route.Options?.Match ?? PathMatch.Segments;

    /// <summary>Among the routes of a host that cover a path, the one with the highest rank gets the request.</summary>
    public static int Rank(this HttpRoute route) =>
        (route.Path.Length * 3) + route.Match() switch { PathMatch.Exact => 2, PathMatch.Segments => 1, _ => 0 };

    public static bool Covers(this HttpRoute route, ReadOnlySpan<char> path) =>
        path.StartsWith(route.Path) && (path.Length == route.Path.Length || route.Match() switch
        {
            PathMatch.Segments => route.Path.Length == 1 || path[route.Path.Length] == '/',
            var match => match == PathMatch.Prefix,
        });

    /// <summary>True if the route refuses some clients or requests.</summary>
    public static bool IsProtected(this HttpRoute route) => route.Options
        is { Allow.Count: > 0 } or { BasicAuth: not null } or { ForwardAuth: not null } or { RateLimit: not null }
        or { MaxBodyBytes: > 0 };

    public static bool ChangesPath(this HttpRoute route) =>
        route.Options is { StripPrefix.Count: > 0 } or { Rewrite: not null } or { AddPrefix.Length: > 0 };

    public static bool NeedsPort(this HttpRoute route) => route.Options?.Redirect is null;

    public static IEnumerable<RouteSecret> OptionSecrets(this HttpRoute route) =>
        route.Options is { } options
            ? new[] { options.BasicAuth?.Users, options.BackendTls?.Ca, options.ErrorPage }.OfType<RouteSecret>() : [];

    /// <summary>A secret and a config may have the same name.</summary>
    public static (SecretKind Kind, string Name) Key(this RouteSecret secret) =>
        (secret.IsConfig ? SecretKind.Config : SecretKind.Secret, secret.Name);

    /// <summary>Returns the versions of all secrets that a node needs to serve the route.</summary>
    public static IEnumerable<string> SecretVersions(this HttpRoute route) =>
        route.OptionSecrets().Select(s => s.Version).Append(route.CertificateVersion).Where(v => v.Length > 0);

    /// <summary>A leader of format level 7 sends the port of a route with options in a field of its own.</summary>
    public static int ContainerPort(this HttpRoute route) => route.HasOptionsPort ? route.OptionsPort : route.Port;
}
