using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Passwords;

namespace Orchestrator.Compose.Services;

/// <summary>Reads x-orc-http: the hosts and paths whose requests every node passes to the service.</summary>
internal static class HttpReader
{
    private const string Tls = "auto, off, or the name of a secret with a certificate and its key";

    private static readonly Keys<HttpRoute> s_keys = new("x-orc-http")
    {
        { "host", (_, _) => { } },
        { "path", (f, r) => r.Path = f.Text(HttpRoutes.PathAccepted) ?? "/" },
        { "port", (f, r) => r.Port = f.Integer(1, 65535) ?? 1 },
        { "tls", ReadTls },
        RouteOptionReader.Keys,
    };

    public static void Read(Field field, ServiceDraft service)
    {
        foreach (var item in field.OneOrMany())
            foreach (var route in ReadRoutes(item))
                Add(item, route, service);
        service.Afterwards(() => field.RefuseIf(
            service.Spec.NetworkMode.Length > 0,
            $"cannot be used with `network_mode: {service.Spec.NetworkMode}`, because HTTP routes reach replicas "
            + "through a network; " + (service.Spec.NetworkMode.Split(':') is [_, var owner]
                ? $"give the route to {owner}, which has the same ports" : "leave `network_mode` out")));
    }

    /// <summary>Reads an item of x-orc-http, which is one route for each of its hosts.</summary>
    public static List<HttpRoute> ReadRoutes(Field item)
    {
        var before = item.Report.ErrorCount;
        var route = new HttpRoute { Path = "/" };
        s_keys.Read(item, route);
        var hosts = item.Find("host") is { IsNull: false } host ? host.OneOrMany().Select(ReadHost).ToList() : [];
        if (route.Match() == PathMatch.Segments && route.Path is [_, .., '/'])
            route.Path = route.Path[..^1];
        if (!HttpRoutes.HasGoodPath(route))
            item.Nearest("path").Expected(HttpRoutes.PathAccepted);
        if (item.Report.ErrorCount == before)
            Check(item, route, hosts);
        item.Spend((long)hosts.Count * route.CalculateSize());
        return item.Report.ErrorCount > before ? [] : hosts.ConvertAll(name => new HttpRoute(route) { Host = name });
    }

    private static void Check(Field item, HttpRoute route, List<string> hosts)
    {
        RouteOptionReader.Finish(item, route);
        List<string> missing = hosts.Count == 0 ? ["`host:`"] : [];
        if (route.Port == 0 && route.NeedsPort())
            missing.Add("`port:` (in the container)");
        if (missing.Count > 0)
            item.Refuse($"is not complete; add {string.Join(", and ", missing)}");
        else if (hosts.Count > HttpRoutes.RoutesMax)
            item.Nearest("host").Refuse($"has {hosts.Count} hosts; a service may have {HttpRoutes.RoutesMax}");
        else if (route.Ordered && hosts.Select(HttpRoutes.OrderError).FirstOrDefault(e => e is not null) is { } error)
            item.Refuse(error);
    }

    private static void Add(Field item, HttpRoute route, ServiceDraft service)
    {
        service.Spec.Http.Add(route);
        service.Stack.HttpRoutes.Add((route, service.Spec, item));
        service.Stack.Afterwards(() =>
        {
            CheckSecrets(item, route, service.Stack.Spec);
            if (route.Options?.ErrorPage is { } page)
                CheckPage(item.Nearest("error_page"), page, service.Stack.Spec);
            Compare(item, route, service);
        });
    }

    private static void CheckSecrets(Field item, HttpRoute route, StackSpec stack)
    {
        SecretSpec? Find(Field place, string key, string? name)
        {
            var secret = stack.Secrets.FirstOrDefault(s => s.Kind == SecretKind.Secret && s.Name == name);
            if (secret is null && name is { Length: > 0 })
                place.Refuse(
                    $"`{key}` names the secret \"{name}\", which the file does not have; add it under `secrets:` at "
                    + "the top level");
            return secret;
        }
        Find(item, "tls", route.Certificate);
        Find(item.Nearest("backend_tls/ca"), "ca", route.Options?.BackendTls?.Ca?.Name);
        var auth = item.Nearest("basic_auth/users");
        if (Find(auth, "basic_auth", route.Options?.BasicAuth?.Users.Name) is { ExternalName: "" } users
            && UserTable.ParseForRoute(users.Name, users.Content.Span).Problems is [var problem, ..])
            auth.Refuse($"secret {problem}");
    }

    private static void CheckPage(Field field, RouteSecret page, StackSpec stack)
    {
        var config = stack.Secrets.FirstOrDefault(each => (each.Kind, each.Name) == page.Key());
        if (config is null)
            field.Refuse(
                $"names the config \"{page.Name}\", which the file does not have; add it under `configs:` at the top "
                + "level");
        else if (config.Template)
            field.Refuse($"config \"{page.Name}\" is a template, but a page belongs to no replica; write plain HTML");
    }

    private static void Compare(Field item, HttpRoute route, ServiceDraft service)
    {
        var all = service.Stack.HttpRoutes;
        var earlier = all.TakeWhile(r => r.Route != route).FirstOrDefault(r => HttpRoutes.Name(r.Route) == HttpRoutes.Name(route));
        if (earlier.Route is not null)
            item.Refuse(
                $"service \"{earlier.Service.Name}\" already has the route {HttpRoutes.Name(route)} (at "
                + $"{Place(earlier.Field)}); choose another host or path");
        // Routes need the ports 80 and 443 of every node. If a service publishes such a port, report the conflict only
        // once, for the first route that needs the port.
        foreach (var port in new[] { HttpRoutes.Port, HttpRoutes.TlsPort })
            if (all.Find(r => port == HttpRoutes.Port || r.Route.HasTls()).Route == route && service.Stack.PublishedPorts.Find(port) is { } holder)
                item.Refuse(
                    $"needs port {port} of every node, but service \"{holder.Service}\" publishes this port (at "
                    + $"{Place(holder.Field)}); publish another port there, or use `x-orc-http` for that service, too");
    }

    private static string Place(Field field) => $"{field.Node.At.Origin?.File}:{field.Node.At.Line}";

    private static string ReadHost(Field field)
    {
        var host = field.Text(HttpRoutes.HostAccepted)?.ToLowerInvariant() ?? "*";
        if (!HttpRoutes.IsHost(host))
            field.Expected(HttpRoutes.HostAccepted);
        return host;
    }

    private static void ReadTls(Field field, HttpRoute route)
    {
        // Read the value as it is written in the file, because YAML would take the word "off" for a boolean.
        var text = field.Written(Tls) ?? "off";
        if (text == "auto")
            route.Ordered = true;
        else if (text is "true" or "yes" or "on")
            field.Expected(Tls);
        else if (text is not ("off" or "false" or "no"))
            route.Certificate = text;
    }
}
