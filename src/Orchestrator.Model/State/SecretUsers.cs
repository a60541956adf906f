using Orchestrator.Model.Specs;

namespace Orchestrator.Model.State;

public static class SecretUsers
{
    /// <summary>Returns the ids of the services that use a secret or config now, in any version of its content. Earlier
    /// versions of a service are ignored, although the service could return to them.</summary>
    public static IEnumerable<string> Of(ClusterState state, Secret secret) => Of(secret, state.Secrets.Values, state.Services.Values, state.ReplicasOf);

    /// <summary>Returns the ids of the services that use this version of the content now. A replica keeps the spec of
    /// its start, but the routes are always those of the service.</summary>
    public static IEnumerable<string> OfVersion(ClusterState state, Secret secret) =>
        from service in state.Services.Values
        let files = state.ReplicasOf(service.Id).All.Where(r => r.IsLive()).SelectMany(r => VersionsIn(r.Spec, _ => []))
        where VersionsIn(service.Spec).Concat(service.Certificates.Values).Concat(files).Contains(secret.Version)
        select service.Id;

    internal static IEnumerable<string> Of(Secret secret, IEnumerable<Secret> all, IEnumerable<Service> services, Func<string, ServiceReplicas> replicasOf)
    {
        var versions = all.Where(s => s.Kind == secret.Kind && s.Stack == secret.Stack && s.Name == secret.Name).Select(s => s.Version).ToHashSet(StringComparer.Ordinal);
        return services.Where(s => Names(s.Spec, versions) || s.Certificates.Values.Any(versions.Contains) || replicasOf(s.Id).All.Any(r => r.IsLive() && Names(r.Spec, versions))).Select(s => s.Id);
    }

    /// <summary>Returns the versions of the texts from which a stack was applied.</summary>
    public static IEnumerable<string> TextsIn(StackHistory? history) => (history?.Applies ?? [])
        .Select(apply => apply.TextVersion).Append(history?.Text?.Version ?? "").Where(version => version.Length > 0);

    /// <summary>Returns the versions of the secrets and configs that a spec uses, as files in its containers or
    /// for its routes.</summary>
    internal static IEnumerable<string> VersionsIn(ServiceSpec? spec) => VersionsIn(spec, RouteFacts.SecretVersions);

    /// <summary>Leaves out the certificates of routes, whose keys only the nodes read.</summary>
    internal static IEnumerable<string> ReadableVersionsIn(ServiceSpec spec) =>
        VersionsIn(spec, route => route.OptionSecrets().Select(secret => secret.Version));

    private static IEnumerable<string> VersionsIn(ServiceSpec? spec, Func<HttpRoute, IEnumerable<string>> ofRoute)
    {
        var files = spec?.Container is { Secrets.Count: > 0 } container ? container.Secrets.Select(s => s.Version) : [];
        if (spec?.Container is { Mounts.Count: > 0 })
            files = files.Concat(SentMounts.Of(spec).Select(sent => sent.Version));
        if (spec is { Http.Count: > 0 })
            files = files.Concat(spec.Http.SelectMany(ofRoute));
        return files.Where(v => v.Length > 0);
    }

    private static bool Names(ServiceSpec? spec, HashSet<string> versions) => VersionsIn(spec).Any(versions.Contains);
}
