using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Stacks;

/// <summary>Fields whose values may contain a password. A plan shows only that they change, because plans are often
/// kept in the logs of build pipelines.</summary>
internal static class HiddenFields
{
    /// <summary>Returns a line for every hidden field that differs, such as "environment.TOKEN: changed".</summary>
    public static IEnumerable<string> Differences(ServiceSpec before, ServiceSpec after) => Differences(Of(before), Of(after));

    /// <summary>
    /// Returns a line for every entry that differs between two maps of the compose file, such as a volume's
    /// driver_opts. The lines do not show the values.
    /// </summary>
    public static IEnumerable<string> Differences(string name, MapField<string, string> before, MapField<string, string> after) =>
        Differences(Named(name, before), Named(name, after));

    /// <summary>Returns the names of the fields that have a placeholder in place of their value.</summary>
    public static IEnumerable<string> WithPlaceholder(ServiceSpec spec) =>
        Of(spec).Where(field => IsPlaceholder(field.Value)).Select(field => field.Name);

    public static bool HasValue(ServiceSpec spec, string name) =>
        Of(spec).Any(field => field.Name == name && !IsPlaceholder(field.Value));

    private static bool IsPlaceholder(string value) =>
        value.Split('\0') is [PrivateText.Hidden] or [_, PrivateText.Hidden];

    private static IEnumerable<string> Differences(IEnumerable<(string Name, string Value)> before, IEnumerable<(string Name, string Value)> after)
    {
        var (old, now) = (before.ToDictionary(StringComparer.Ordinal), after.ToDictionary(StringComparer.Ordinal));
        return old.Keys.Union(now.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal)
            .Where(name => old.GetValueOrDefault(name) != now.GetValueOrDefault(name))
            .Select(name => $"{name}: {(!old.ContainsKey(name) ? "added" : now.ContainsKey(name) ? "changed" : "removed")}");
    }

    private static IEnumerable<(string Name, string Value)> Of(ServiceSpec spec)
    {
        var container = spec.Container ?? new();
        return
        [
            .. Named("deploy.labels", spec.Labels), .. Named("labels", container.Labels), .. Named("annotations", container.Annotations),
            .. Named("environment", container.Environment),
            .. Named(SecretEnvironment.Key, container.SecretEnvironment),
            .. Words("entrypoint", container.EntrypointSet, container.Entrypoint), .. Words("command", container.CommandSet, container.Command),
            .. Words("healthcheck.test", false, container.Healthcheck?.Test ?? []),
            .. Probe("startup", container.Probes?.Startup), .. Probe("readiness", container.Probes?.Readiness), .. Probe("liveness", container.Probes?.Liveness),
            .. container.Mounts.DistinctBy(m => m.Target).SelectMany(m => Named($"volumes.{m.Target}.driver_opts", m.DriverOptions)),
            .. container.NamedHooks().Select(each => (each.Name, Flatten(each.Hook))),
            .. spec.Http.DistinctBy(HttpRoutes.Name).SelectMany(Options),
        ];
    }

    private static IEnumerable<(string Name, string Value)> Options(HttpRoute route) =>
        route.Options is not { } options ? [] :
        from option in new (string Key, object? Value)[]
        {
            ("allow", options.Allow), ("rate_limit", options.RateLimit), ("redirect", options.Redirect),
            ("cors", options.Cors), ("max_body", options.MaxBodyBytes), ("basic_auth", options.BasicAuth),
            ("forward_auth", options.ForwardAuth), ("strip_prefix", options.StripPrefix), ("rewrite", options.Rewrite),
            ("add_prefix", options.AddPrefix), ("request_headers", options.RequestHeaders), ("hsts", options.Hsts),
            ("response_headers", options.ResponseHeaders), ("compress", options.Compress), ("sticky", options.Sticky),
            ("scheme", options.Scheme), ("backend_tls", options.BackendTls), ("error_page", options.ErrorPage),
        }
        where option.Value is not (null or false or 0L or "" or BackendScheme.Http or ICollection { Count: 0 })
        select ($"x-orc-http {HttpRoutes.Name(route)} {option.Key}", Flatten(option.Value));

    private static string Flatten(object value) => value switch
    {
        Hook hook => string.Join('\n', Flatten(hook.Command), hook.User, hook.WorkingDir, hook.Privileged,
            Flatten(hook.Environment)),
        IMessage message => message.ToByteString().ToBase64(),
        RepeatedField<string> items => string.Join('\0', items),
        MapField<string, string> map => string.Join('\0', map.OrderBy(e => e.Key, StringComparer.Ordinal)),
        _ => $"{value}",
    };

    private static IEnumerable<(string Name, string Value)> Probe(string name, Probe? probe) =>
    [
        .. Words($"x-orc-probes.{name}.exec", false, probe?.Exec ?? []),
        .. Words($"x-orc-probes.{name}.http.path", false, probe?.Http is { Path: var path } && path.Contains('?', StringComparison.Ordinal) ? [path] : []),
        .. Named($"x-orc-probes.{name}.http.headers", probe?.Http?.Headers ?? []),
    ];

    private static IEnumerable<(string Name, string Value)> Named(string name, MapField<string, string> map) => map.Select(e => ($"{name}.{e.Key}", e.Value));

    // An empty command or entrypoint in the file replaces that of the image, so it differs from a missing one. NUL
    // separates the words, because no argument can contain it.
    private static IEnumerable<(string Name, string Value)> Words(string name, bool set, RepeatedField<string> words) =>
        set || words.Count > 0 ? [(name, $"{set}\0{string.Join('\0', words)}")] : [];
}
