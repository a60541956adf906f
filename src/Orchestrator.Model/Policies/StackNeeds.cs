using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Policies;

/// <summary>Finds the settings of a stack that reach its nodes or other stacks. Images are in
/// <see cref="ImageScope"/>. Each field is judged by itself, because clients can send specs that no compose file
/// gives.</summary>
public sealed class StackNeeds(ClusterState state, StackSpec spec)
{
    private readonly List<Service> _others = [.. state.Services.Values.Where(service => service.Stack != spec.Name)];

    private HashSet<string> ForeignVolumes => field ??=
    [
        .. state.Volumes.Values.Where(v => v.Stack.Length > 0 && v.Stack != spec.Name)
            .Select(v => Stem(v.Stack, v.Name)),
        .. from service in _others
           from mount in service.Spec.Container.Mounts
           let name = VolumeNames.Of(service.Stack, mount)
           where name is not null && !mount.External && state.Volumes.GetValueOrDefault(name)?.Stack != spec.Name
           select Stem(service.Stack, name),
    ];

    public IEnumerable<Need> Find() =>
    [
        .. spec.Services.SelectMany(service => At($"service {service.Name}", Of(service))),
        .. spec.Networks.SelectMany(network => At($"network {network.Name}", Of(network))),
        .. spec.Volumes.SelectMany(volume => At($"volume {volume.Name}", NodeNeeds.OfDriver(volume.DriverOptions))),
        .. spec.Secrets.Where(secret => secret.ExternalName.Length > 0).Select(secret =>
            new Need($"{KindOf(secret.Kind)} {secret.Name}: external", PermitFor(secret), secret.ExternalName)),
    ];

    /// <summary>Returns the needs of somebody who gets a process in a container of the service. That process has the
    /// container's powers, and reads its volumes, secrets and networks.</summary>
    public IEnumerable<Need> OfEntering(ServiceSpec service) =>
    [
        .. NodeNeeds.Of(spec.Name, service).Where(need => need.OpensNode || need.Kind == "mount"), .. OfData(service),
        .. OfJoined(service),
    ];

    /// <summary>Returns the needs that further routes for the stack's hosts would have.</summary>
    internal IEnumerable<Need> OfHosts() => spec.Services.SelectMany(service => service.Http)
        .Select(route => route.Host).Where(IsContested).Select(host => new Need("x-orc-http", "host", host));

    /// <summary>Returns whether the stack may give this name to a volume without a permit.</summary>
    public bool MayName(string volume) => OwnsVolume(volume);

    /// <summary>Returns the needs of the present version of a service.</summary>
    public static IEnumerable<Need> OfVersion(ClusterState state, Service service) =>
        OfSpec(state, service.Stack, service.Spec)
            .Select(need => need with { Field = $"service {service.Name}: {need.Field}" });

    internal static IEnumerable<Need> OfSpec(ClusterState state, string stack, ServiceSpec service) =>
        new StackNeeds(state, state.Stacks.GetValueOrDefault(stack)?.Spec ?? new StackSpec { Name = stack })
            .Of(service);

    /// <summary>Returns a need of an earlier version that the present one lacks, and that no permit covers.</summary>
    internal static Need? FindUnpermitted(ClusterState state, Service service, ServiceSpec earlier)
    {
        var needs = new StackNeeds(state, state.Stacks.GetValueOrDefault(service.Stack)?.Spec ?? new StackSpec());
        return needs.Of(PrivateFiles.ForReturn(service, earlier)).Except(needs.Of(service.Spec))
            .FirstOrDefault(need => !Permits.Allow(PreviewPermits.Of(state, service.Stack), need));
    }

    /// <summary>A name with a dot is not enough, because nodes look it up in DNS when its service is gone.</summary>
    public static bool IsOwnAuthHost(StackSpec stack, string host) =>
        !host.Contains('.') && AuthServices.IsInStack(stack, host);

    private static IEnumerable<Need> At(string place, IEnumerable<Need> needs) =>
        needs.Select(need => need with { Field = $"{place}: {need.Field}" });

    private IEnumerable<Need> Of(ServiceSpec service) =>
    [
        .. NodeNeeds.Of(spec.Name, service), .. OfJoined(service), .. OfVolumes(service),
        .. service.Networks.SelectMany(attachment => Of(service, attachment)),
        .. SecretUsers.ReadableVersionsIn(service).SelectMany(OfVersion),
        .. service.Http.SelectMany(route => OfVersion(route.CertificateVersion))
            .Select(need => need.Kind == "secret" ? need with { Kind = Permits.Certificate } : need),
        .. service.Http.Where(IsContested).Select(route => new Need("x-orc-http", "host", route.Host)),
        .. service.Http.Select(route => route.Options?.ForwardAuth).OfType<ForwardAuth>().SelectMany(Of),
    ];

    private IEnumerable<Need> OfJoined(ServiceSpec sidecar) =>
    [
        .. NodeNeeds.OfJoined(state, spec.Name, sidecar),
        .. NodeNeeds.JoinedBy(state, spec.Name, sidecar).SelectMany(
            owner => OfData(owner).Select(need => need with { Field = $"{need.Field} of service {owner.Name}" })),
    ];

    private IEnumerable<Need> OfData(ServiceSpec service) =>
    [
        .. OfVolumes(service), .. (service.Container?.Secrets ?? []).SelectMany(mount => OfVersion(mount.Version)),
        .. service.Networks.SelectMany(joined => OfNetwork("networks", NetworkNames.IdOf(spec.Name, joined))),
    ];

    private IEnumerable<Need> OfVolumes(ServiceSpec service) => (service.Container?.Mounts ?? [])
        .SelectMany(mount => mount.KeptVolumes.Values.Append(VolumeNames.Of(spec.Name, mount))).OfType<string>()
        .Where(name => !OwnsVolume(name)).Select(name => new Need("volumes", "volume", name));

    // Nodes get a route for each subnet, so a chosen one could attract their traffic to any address.
    private IEnumerable<Need> Of(NetworkSpec network) =>
    [
        .. OfNetwork("name", NetworkNames.IdOf(spec.Name, network)),
        .. new[] { network.Subnet, network.Ipv6Subnet }.Where(subnet => subnet.Length > 0)
            .Select(subnet => new Need("subnet", "subnet", subnet)),
    ];

    // A name on a shared network could attract the calls that other stacks make.
    private IEnumerable<Need> Of(ServiceSpec service, NetworkAttachment attachment)
    {
        var id = NetworkNames.IdOf(spec.Name, attachment);
        var needs = OfNetwork("networks", id);
        var near = (from other in _others
                    from joined in other.Spec.Networks
                    where NetworkNames.IdOf(other.Stack, joined) == id
                    select (other.Stack, other.CreatedMs, Names: NamesOf(other.Spec, joined))).ToList();
        return needs.Concat(NamesOf(service, attachment)
            .Where(name => near.Exists(other =>
                    IsNameOf(other.Stack, other.Names, name) && !(HeldSinceMs(service, id, name) < other.CreatedMs))
                || (near.Count + needs.Length > 0 && name.Any(c => c is '.' or '{')))
            .Select(name => new Need($"the name {name} in network {attachment.Network}", "host", name)));
    }

    // A service that joins later must not take away the right to a name.
    private long? HeldSinceMs(ServiceSpec service, string network, string name) =>
        state.Services.GetValueOrDefault(ServiceIds.Of(spec.Name, service.Name)) is { Removing: false } known
        && known.Spec.Networks.Any(joined =>
            NetworkNames.IdOf(spec.Name, joined) == network && NamesOf(known.Spec, joined).Contains(name))
            ? known.CreatedMs : null;

    // DNS also answers for single replicas, as "db-1" and "bank-db-1".
    private static bool IsNameOf(string stack, IEnumerable<string> names, string name) =>
        "-_".Any(mark => name.StartsWith($"{stack}{mark}", StringComparison.OrdinalIgnoreCase))
        || names.Intersect([name, name.TrimEnd([.. "0123456789"]).TrimEnd('-')], StringComparer.OrdinalIgnoreCase)
            .Any();

    private static IEnumerable<string> NamesOf(ServiceSpec service, NetworkAttachment attachment) => attachment.Aliases
        .Append(service.Name).Append(service.Container?.Hostname ?? "").Where(name => name.Length > 0);

    private Need[] OfNetwork(string field, string id) =>
        (state.Networks.TryGetValue(id, out var known) ? known.Stack == spec.Name : HasOwnPrefix(id)) ? []
            : [new(field, "network", id)];

    private string PermitFor(SecretSpec secret)
    {
        var routes = spec.Services.SelectMany(service => service.Http).ToList();
        var isCertificate = spec.Preview?.Tls == secret.Name || routes.Exists(each => each.Certificate == secret.Name);
        var isRead = routes.SelectMany(RouteFacts.OptionSecrets).Any(used => used.Name == secret.Name)
            || spec.Services.SelectMany(each => each.Container?.Secrets ?? []).Any(used => used.Source == secret.Name);
        return secret.Kind == SecretKind.Secret && isCertificate && !isRead ? Permits.Certificate : KindOf(secret.Kind);
    }

    // The name of another stack's secret must not be shown.
    private Need[] OfVersion(string version) =>
        state.Secrets.GetValueOrDefault(version) is not { } secret || secret.Stack == spec.Name ? []
            : [new("secrets", KindOf(secret.Kind), secret.Stack.Length == 0 ? secret.Name : version)];

    // Nodes call such a URL from their own network.
    private Need[] Of(ForwardAuth auth)
    {
        var host = Uri.TryCreate(auth.Url, UriKind.Absolute, out var url) ? url.Host : "";
        return IsOwnAuthHost(spec, host) ? [] : [new("forward_auth", "url", host)];
    }

    private bool IsContested(HttpRoute route)
    {
        var stack = state.Stacks.GetValueOrDefault(spec.Name)
            ?? state.Stacks.Values.FirstOrDefault(former => former.RenamedTo == spec.Name && spec.Name.Length > 0);
        var own = (stack?.Spec.Services ?? []).SelectMany(service => service.Http);
        return own.All(known => HttpRoutes.Name(known) != HttpRoutes.Name(route)) && IsContested(route.Host);
    }

    private bool IsContested(string host) => host.StartsWith('*')
        || _others.SelectMany(other => other.Spec.Http).Any(other => Permits.Matches(other.Host, host))
        || state.Accounts.Policies.Values.Any(policy => Permits.Allow(policy.Permits, new("", "host", host)));

    private bool OwnsVolume(string name)
    {
        if (state.Volumes.GetValueOrDefault(name) is { KnownAs.Length: > 0 } renamed)
            return renamed.Stack == spec.Name || HasOwnPrefix(renamed.KnownAs);
        // A stack that gets its first name back also gets the first names of its volumes.
        if (state.Stacks.GetValueOrDefault(state.Volumes.GetValueOrDefault(name)?.Stack ?? "")?.RenamedTo == spec.Name)
            return HasOwnPrefix(name);
        name = name.Replace("{{.Task.Slot}}", "1", StringComparison.Ordinal);
        return HasOwnPrefix(name) && !ForeignVolumes.Contains(Stem(spec.Name, name));
    }

    // Stack "shop" must not take the names that stack "shop_eu" will need.
    private bool HasOwnPrefix(string name) => Permits.Matches($"{spec.Name}_*", name) && !name.Contains('/')
        && !state.Stacks.Keys.Concat(state.Accounts.Policies.Keys)
            .Any(other => other.Length > spec.Name.Length && Permits.Matches($"{other}_*", name));

    // The volumes of slots add a dot and a number to a name. The name of a preview has a dot, too.
    private static string Stem(string stack, string volume) => volume.StartsWith(stack, StringComparison.Ordinal)
        ? stack + volume[stack.Length..].Split('.')[0] : volume.Split('.')[0];

    private static string KindOf(SecretKind kind) => kind == SecretKind.Config ? "config" : "secret";
}
