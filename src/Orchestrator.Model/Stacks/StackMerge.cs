using Orchestrator.Model.Isolating;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Joins a part of a stack with the objects that the stack has now.</summary>
public static class StackMerge
{
    public static StackSpec Add(ClusterState state, StackSpec part)
    {
        var present = state.Stacks.GetValueOrDefault(part.Name)?.Spec ?? new();
        // Take the specs from the services, because they may have been scaled or rolled back since the last apply.
        var kept = present.Services.ExceptBy(part.Services.Select(spec => spec.Name), spec => spec.Name)
            .Select(spec => state.Services.GetValueOrDefault(ServiceIds.Of(part.Name, spec.Name)))
            .OfType<Service>().Where(service => !service.Removing).Select(s => s.Spec.WithoutDemands()).ToList();
        var services = part.Services.Concat(kept).ToList();
        // A service that was rolled back can use objects that the stack no longer lists.
        var networks = present.Networks.Concat(part.Networks).Concat(kept.SelectMany(NetworksOf))
            .DistinctBy(network => network.Name).Where(network => !network.External || Uses(services, network));
        var secrets = part.Secrets.Concat(present.Secrets).Concat(kept.SelectMany(spec => SecretsOf(state, spec)))
            .DistinctBy(secret => (secret.Kind, secret.Name))
            .Where(secret => secret.ExternalName.Length == 0 || Uses(services, secret));
        return new StackSpec
        {
            Name = part.Name, Services = { Sort(services, s => s.Name) }, Networks = { Sort(networks, n => n.Name) },
            Volumes = { Sort(part.Volumes.UnionBy(present.Volumes, v => v.Name), v => v.Name) },
            Secrets = { Sort(secrets, s => $"{s.Kind} {s.Name}") },
            Defaults = present.Defaults,
        }.Clone();
    }

    /// <summary>Returns the objects of the part as they are in the whole, with the networks and secrets that they use.
    /// The result can be checked like a stack of its own.</summary>
    public static StackSpec Extract(StackSpec whole, StackSpec part)
    {
        var services = whole.Services.Where(service => part.Services.Any(own => own.Name == service.Name)).ToList();
        var sent = part.Networks.Select(NameOf).Concat(part.Secrets.Select(NameOf)).ToHashSet();
        return new()
        {
            Name = whole.Name, Services = { services }, Volumes = { part.Volumes }, Defaults = whole.Defaults,
            Networks = { whole.Networks.Where(n => sent.Contains(NameOf(n)) || Uses(services, n)) },
            Secrets = { whole.Secrets.Where(s => sent.Contains(NameOf(s)) || Uses(services, s)) },
        };
    }

    /// <summary>Gives the services of a resolved part the images and contents that they have now. Otherwise a change of
    /// a label could undo a rollback.</summary>
    public static void KeepVersions(ClusterState state, StackSpec part)
    {
        foreach (var service in part.Services)
            if (state.Services.GetValueOrDefault(ServiceIds.Of(part.Name, service.Name)) is { Removing: false } present)
                KeepVersions(service, present.Spec);
    }

    /// <summary>Lets services keep the stack's own secrets to which a rollback has returned. Clients send these as
    /// external ones, because the stack no longer lists them.</summary>
    public static void KeepUnlistedSecrets(ClusterState state, StackSpec part)
    {
        var listed = state.Stacks.GetValueOrDefault(part.Name)?.Spec.Secrets ?? [];
        var unlisted = part.Services.Select(s => state.Services.GetValueOrDefault(ServiceIds.Of(part.Name, s.Name)))
            .OfType<Service>().SelectMany(service => SecretsOf(state, service.Spec))
            .Where(own => own.ExternalName.Length == 0).ExceptBy(listed.Select(NameOf), NameOf);
        foreach (var own in unlisted.Where(own => !IsInCluster(state, own)))
            if (part.Secrets.FirstOrDefault(s => NameOf(s) == NameOf(own) && s.ExternalName == own.Name) is { } sent)
                (sent.ExternalName, sent.Version, sent.Template) = ("", own.Version, own.Template);
    }

    /// <summary>Lists the objects for whose sake a part is sent, such as "service web". The networks and secrets beside
    /// a service only belong to it, because other services repeat them.</summary>
    public static IReadOnlyList<string> NamesOf(StackSpec part) => part.Services.Count > 0
        ? [.. part.Services.Select(service => $"service {service.Name}")]
        : [.. part.Networks.Select(NameOf), .. part.Secrets.Select(NameOf)];

    internal static bool Uses(IEnumerable<ServiceSpec> services, SecretSpec secret) => services.Any(service =>
        service.Container?.Secrets.Any(mount => (mount.Kind, mount.Source) == (secret.Kind, secret.Name)) == true
        || IsOfRoutes(service, secret));

    internal static bool IsOfRoutes(ServiceSpec service, SecretSpec secret) => service.Http.Any(route =>
        (secret.Kind == SecretKind.Secret && route.Certificate == secret.Name)
        || route.OptionSecrets().Any(used => used.Key() == (secret.Kind, secret.Name)));

    private static void KeepVersions(ServiceSpec service, ServiceSpec stored)
    {
        var (container, present) = (service.Container, stored.Container);
        foreach (var mount in container.Secrets)
            mount.Version = present.Secrets.FirstOrDefault(old => (old.Kind, old.Source) == (mount.Kind, mount.Source))
                ?.Version ?? mount.Version;
        // A rollback brings the earlier labels back, but not the users in them.
        var ofRoutes = stored.Http.SelectMany(route => route.OptionSecrets()).ToList();
        if (TraefikLabels.HaveEqualMiddlewares(service, stored))
            foreach (var secret in service.Http.SelectMany(route => route.OptionSecrets()))
                secret.Version = ofRoutes.Find(old => old.Key() == secret.Key())?.Version ?? secret.Version;
        if (container.Image != present.Image || container.ImageDigest == present.ImageDigest)
            return;
        container.ImageDigest = present.ImageDigest;
        service.ImagePlatforms.Clear();
        service.ImagePlatforms.Add(stored.ImagePlatforms);
        UnnamedVolumes.Resolve(service, present.UnnamedVolumes.Except(UnnamedVolumes.Targets(service)).ToList());
    }

    private static bool IsInCluster(ClusterState state, SecretSpec wanted) =>
        state.Secrets.Values.Any(secret => secret.Newest && (secret.Kind, secret.Name) == (wanted.Kind, wanted.Name));

    private static bool Uses(IEnumerable<ServiceSpec> services, NetworkSpec network) =>
        services.Any(service => service.Networks.Any(attachment => attachment.Network == network.Name));

    private static string NameOf(NetworkSpec network) => $"network {network.Name}";

    private static string NameOf(SecretSpec secret) => $"{SecretRules.Name(secret.Kind)} {secret.Name}";

    private static IEnumerable<NetworkSpec> NetworksOf(ServiceSpec service) =>
        service.Networks.Select(attachment => new NetworkSpec
        {
            Name = attachment.Network, Id = attachment.NetworkId, External = true,
        });

    private static IEnumerable<SecretSpec> SecretsOf(ClusterState state, ServiceSpec service) =>
        from mount in service.Container.Secrets
        let secret = state.Secrets.GetValueOrDefault(mount.Version)
        where secret is not null
        select new SecretSpec
        {
            Name = mount.Source, Kind = mount.Kind, Version = mount.Version, Template = secret.Template,
            ExternalName = secret.Stack.Length == 0 ? secret.Name : "",
        };

    private static IEnumerable<T> Sort<T>(IEnumerable<T> items, Func<T, string> key) =>
        items.OrderBy(key, StringComparer.Ordinal);
}
