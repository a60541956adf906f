using System.Text;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Previews;

/// <summary>Puts the preview's hosts into the values of its spec, because programs pass these on to browsers. Its
/// reports name only fields and hosts, because a value may contain a password.</summary>
/// <param name="production">The hosts of the parent and of the file.</param>
/// <param name="hosts">The preview's hosts by those of production.</param>
internal sealed class PreviewTexts(IReadOnlySet<string> production, IReadOnlyDictionary<string, string> hosts)
{
    private const int MaxLines = 500;

    private readonly HostText _text = new HostText(production, hosts);
    private readonly List<string> _rewrites = [], _mentions = [];

    public IReadOnlyList<string> Rewrites => Shorten(_rewrites, "values are rewritten");

    /// <summary>The warnings about hosts of production that stay.</summary>
    public IReadOnlyList<string> Mentions => Shorten(_mentions, "values still name a host of production");

    public void Rewrite(StackSpec spec, ProjectOffer? offer)
    {
        foreach (var service in spec.Services)
        {
            var place = $"service {service.Name}:";
            Rewrite(place, service.Container);
            RewriteNames(place, service);
            foreach (var route in service.Http)
                Rewrite($"{place} x-orc-http {HttpRoutes.Name(route)}", route.Options);
            Search(place, service.Container);
        }
        foreach (var secret in spec.Secrets.Where(secret => PreviewRules.IsMounted(spec, secret)))
            Search($"{(secret.Kind == SecretKind.Config ? "config" : "secret")} {secret.Name}", secret.Content);
        foreach (var path in offer?.Paths ?? [])
            Search($"{path.Place}: a file", path.Archive);
    }

    private static List<string> Shorten(List<string> lines, string rest)
    {
        var all = lines.Distinct().ToList();
        return all.Count <= MaxLines ? all : [.. all.Take(MaxLines), $"{all.Count - MaxLines} more {rest}"];
    }

    private void Rewrite(string place, ContainerSpec container)
    {
        Replace($"{place} environment", container.Environment);
        Replace($"{place} {SecretEnvironment.Key}", container.SecretEnvironment);
        Replace($"{place} entrypoint", container.Entrypoint);
        Replace($"{place} command", container.Command);
        Replace($"{place} healthcheck.test", container.Healthcheck?.Test ?? []);
        Rewrite($"{place} x-orc-probes.startup", container.Probes?.Startup);
        Rewrite($"{place} x-orc-probes.readiness", container.Probes?.Readiness);
        Rewrite($"{place} x-orc-probes.liveness", container.Probes?.Liveness);
        foreach (var (name, hook) in container.NamedHooks())
        {
            Replace($"{place} {name}.command", hook.Command);
            Replace($"{place} {name}.environment", hook.Environment);
            Search($"{place} {name}.working_dir", hook.WorkingDir);
        }
    }

    private void Rewrite(string place, Probe? probe)
    {
        Replace($"{place}.exec", probe?.Exec ?? []);
        if (probe?.Http is not { } http)
            return;
        http.Path = Replace($"{place}.http.path", http.Path);
        Replace($"{place}.http.headers", http.Headers);
    }

    private void Rewrite(string place, RouteOptions options)
    {
        if (options.Redirect?.Url is { } url)
            (url.Pattern, url.To) = (Replace($"{place} redirect", url.Pattern), Replace($"{place} redirect", url.To));
        if (options.ForwardAuth is { } auth)
            auth.Url = Replace($"{place} forward_auth", auth.Url);
        Replace($"{place} cors", options.Cors?.Origins ?? []);
        Replace($"{place} request_headers", options.RequestHeaders);
        Replace($"{place} response_headers", options.ResponseHeaders);
        Search($"{place} rewrite", options.Rewrite?.Pattern ?? "", options.Rewrite?.To ?? "");
        Search($"{place} add_prefix", options.AddPrefix);
    }

    // A file may lead a public host to one of its own containers. Rewritten values must then lead there, too.
    private void RewriteNames(string place, ServiceSpec service)
    {
        var entries = service.Container.ExtraHosts;
        foreach (var entry in entries.Where(LeadsToProduction))
            _rewrites.Add($"{place} extra_hosts: {entry.Split(':')[0]} is removed");
        PreviewSpec.RemoveAll(entries, LeadsToProduction);
        AddOwnHosts($"{place} extra_hosts", entries);
        foreach (var network in service.Networks)
            AddOwnHosts($"{place} networks.{network.Network}.aliases", network.Aliases);
    }

    private bool LeadsToProduction(string entry) => entry.Split(':', 2) is [var name, var target]
        && production.Contains(name.ToLowerInvariant())
        && target != "::1" && !target.StartsWith("127.", StringComparison.Ordinal);

    private void AddOwnHosts(string place, RepeatedField<string> names) =>
        names.Add(names.Select(name => Replace(place, name)).Except(names).ToList());

    private void Replace(string place, MapField<string, string> values)
    {
        foreach (var (key, value) in values.ToList())
            values[key] = Replace($"{place}.{key}", value);
    }

    private void Replace(string place, RepeatedField<string> values)
    {
        for (var i = 0; i < values.Count; i++)
            values[i] = Replace(place, values[i]);
    }

    private string Replace(string place, string value)
    {
        var replaced = new SortedSet<string>(StringComparer.Ordinal);
        var next = _text.Replace(value, host => replaced.Add(host));
        _rewrites.AddRange(replaced.Select(host => $"{place}: {host} -> {hosts[host]}"));
        Search(place, next);
        return next;
    }

    private void Search(string place, ContainerSpec container)
    {
        Search($"{place} hostname", container.Hostname);
        Search($"{place} domainname", container.Domainname);
        Search($"{place} working_dir", container.WorkingDir);
        Search($"{place} dns_search", container.DnsSearch);
        Search($"{place} annotations", container.Annotations.Values);
        Search($"{place} volumes", container.Mounts.Select(mount => mount.Target));
    }

    private void Search(string place, ByteString content) => Search(place, Encoding.Latin1.GetString(content.Span));

    private void Search(string place, params IEnumerable<string> values) => _mentions.AddRange(
        from host in values.SelectMany(_text.Find)
        select $"{place} still names {host}, " + (hosts.ContainsKey(host)
            ? "which leads browsers to production"
            : "for which the preview has no route; its containers get 404, and browsers reach production"));
}
