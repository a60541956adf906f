using Orchestrator.Model.Policies;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Previews;

/// <summary>Gives the routes of a preview their hosts and their password, and tells the services their address.
/// </summary>
/// <param name="present">The spec that the preview has now. Its hosts need no second change.</param>
public sealed class PreviewRoutes(StackSpec spec, StackSpec? present)
{
    /// <summary>The secret with the password of all routes.</summary>
    public const string Secret = "orc-preview-users";

    public const string User = "preview", NameVariable = "ORC_PREVIEW";

    /// <returns>The preview's hosts by those of the file.</returns>
    internal Dictionary<string, string> Rewrite(List<string> notes, PreviewData? data)
    {
        var routes = spec.Services.SelectMany(service => service.Http).ToList();
        var own = (present?.Services ?? []).SelectMany(service => service.Http).Select(route => route.Host);
        var hosts = PreviewHosts.Of(
            spec.Name, spec.Preview?.Domain ?? "", [.. routes.Select(r => r.Host).Except(own)], data?.ParentHosts);
        var trusted = spec.Services.Select(service => service.Http.SelectMany(UserHeadersOf).ToList()).ToList();
        foreach (var route in routes)
        {
            route.Host = hosts.GetValueOrDefault(route.Host, route.Host);
            ChooseTls(route);
            Protect(route, notes);
        }
        foreach (var (service, headers) in spec.Services.Zip(trusted))
            RemoveHeaders(service, headers);
        PreviewSpec.RemoveAll(spec.Secrets, secret => secret is { Kind: SecretKind.Secret, Name: Secret });
        if (routes.Count > 0)
            spec.Secrets.Add(new SecretSpec { Name = Secret });
        foreach (var service in spec.Services)
            TellAddress(service.Container, service.Http.FirstOrDefault() ?? routes.FirstOrDefault());
        notes.AddRange(LoginDomains.Warnings(spec));
        return hosts;
    }

    private static IEnumerable<string> UserHeadersOf(HttpRoute route) => (route.Options?.ForwardAuth?.CopyHeaders ?? [])
        .Append(route.Options?.BasicAuth?.UserHeader ?? "")
        .Except(["", "Authorization", "Cookie"], StringComparer.OrdinalIgnoreCase);

    // The program still trusts the headers of a forward_auth that the preview lacks, so no client may send them.
    private static void RemoveHeaders(ServiceSpec service, List<string> trusted)
    {
        foreach (var route in service.Http)
        {
            var guarded = service.Http.Where(other => other.ContainerPort() == route.ContainerPort())
                .SelectMany(UserHeadersOf).Concat(route.Options.RequestHeaders.Keys);
            foreach (var name in trusted.Except(guarded, StringComparer.OrdinalIgnoreCase).ToList())
                route.Options.RequestHeaders[name] = "";
        }
    }

    private void ChooseTls(HttpRoute route)
    {
        if (spec.Preview?.Tls is { Length: > 0 } tls)
            (route.Ordered, route.Certificate) = (tls == "auto", tls is "auto" or "off" ? "" : tls);
    }

    private void Protect(HttpRoute route, List<string> notes)
    {
        var options = route.Options ??= new RouteOptions();
        options.BasicAuth = new BasicAuth
        {
            Users = new RouteSecret { Name = Secret }, Realm = spec.Name,
            UserHeader = options.BasicAuth?.UserHeader ?? "",
        };
        if (options.ForwardAuth is not { } auth
            || (Uri.TryCreate(auth.Url, UriKind.Absolute, out var url) && StackNeeds.IsOwnAuthHost(spec, url.Host)))
            return;
        notes.Add($"route {HttpRoutes.Name(route)}: the password replaces forward_auth, which asks outside the stack");
        options.ForwardAuth = null;
    }

    private void TellAddress(ContainerSpec container, HttpRoute? route)
    {
        container.Environment[NameVariable] = PreviewNames.LabelOf(spec.Name);
        if (route is null)
            return;
        container.Environment[$"{NameVariable}_HOST"] = route.Host;
        container.Environment[$"{NameVariable}_URL"] = PreviewAddresses.OriginOf(route);
    }
}
