using Orchestrator.Model.Policies;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Finds a way by which the changes of an apply could use the permits of a service that stays as it is.
/// </summary>
/// <param name="needsOf">Returns the needs of a service that no permit covers.</param>
internal sealed class ServiceReach(
    StackSpec present, StackSpec spec, List<ServiceSpec> changed, Func<ServiceSpec, IEnumerable<Need>> needsOf)
{
    private const string UsualNetwork = "default";

    /// <summary>The networks that a deployer is in already, through a service that needs no permit.</summary>
    private HashSet<string> OpenNetworks => field ??=
        [.. present.Services.Where(service => !needsOf(service).Any()).SelectMany(NetworksOf)];

    /// <returns>The way as a clause, or null if there is none.</returns>
    public string? Find(ServiceSpec kept)
    {
        if (spec.Networks.Except(present.Networks).IntersectBy(kept.Networks.Select(n => n.Network), n => n.Name).Any())
            return "one of its networks changes";
        var (joined, opensNode) = (GroupOf(kept), needsOf(kept).Any(need => need.OpensNode));
        return (from other in changed
                let way = joined.Contains(other.Name) ? "shares its namespaces or volumes"
                    : FindData(kept, other, opensNode) ?? FindNetwork(kept, other) ?? FindGuard(kept, other)
                where way is not null
                select $"the changed service {other.Name} {way}").FirstOrDefault();
    }

    // Shared processes are open in both directions, and also through a third service.
    private HashSet<string> GroupOf(ServiceSpec kept)
    {
        HashSet<string> group = [kept.Name];
        var links = spec.Services.Select(each => SidecarLinks.OwnersOf(each).Append(each.Name).ToList()).ToList();
        while (links.Find(link => group.Overlaps(link) && !group.IsSupersetOf(link)) is { } joined)
            group.UnionWith(joined);
        return group;
    }

    // A file in a common volume can be a program that the kept service runs with its power over the node.
    private string? FindData(ServiceSpec kept, ServiceSpec other, bool opensNode)
    {
        var before = present.Services.FirstOrDefault(known => known.Name == other.Name)?.Container.Mounts ?? [];
        var data = kept.Container.Mounts.SelectMany(DataOf).ToList();
        return (from mount in other.Container.Mounts
                where (opensNode && !mount.ReadOnly) || !before.Any(known => Covers(known, mount))
                where DataOf(mount).Any(own => data.Exists(common => DataPaths.Overlap(own, common)))
                select $"shares {mount.Source} with it").FirstOrDefault();
    }

    private bool Covers(MountSpec known, MountSpec mount) => DataOf(known).SequenceEqual(DataOf(mount))
        && known.Subpath == mount.Subpath && (mount.ReadOnly || !known.ReadOnly);

    // The volumes of slots add a dot and a number to a name, and a placeholder can give any number.
    private IEnumerable<string> DataOf(MountSpec mount)
    {
        if (mount.Type == MountType.Bind)
            return DataPaths.Of(new MountSpec(mount) { Shared = false }) is { } path ? [path] : [];
        return mount.KeptVolumes.Values.Append(VolumeNames.Of(spec.Name, mount)).OfType<string>()
            .Select(name => name.Replace("{{.Task.Slot}}", "", StringComparison.Ordinal).Split('.')[0])
            .Select(name => string.Concat(name.Where(letter => !char.IsAsciiDigit(letter))));
    }

    // A proxy for the Docker socket trusts all that reach it, so it has a network of its own.
    private string? FindNetwork(ServiceSpec kept, ServiceSpec other) => (
        from joined in kept.Networks
        let id = NetworkNames.IdOf(spec.Name, joined)
        where joined.Network != UsualNetwork && NetworksOf(other).Contains(id) && !OpenNetworks.Contains(id)
        select $"joins its network {joined.Network}").FirstOrDefault();

    private string? FindGuard(ServiceSpec kept, ServiceSpec other) => kept.Http.Any(route =>
        Uri.TryCreate(route.Options?.ForwardAuth?.Url, UriKind.Absolute, out var url)
        && AuthServices.IsInStack(new StackSpec { Name = spec.Name, Services = { other } }, url.Host))
            ? "decides who may use its routes" : null;

    private IEnumerable<string> NetworksOf(ServiceSpec service) =>
        service.Networks.Select(joined => NetworkNames.IdOf(spec.Name, joined));
}
