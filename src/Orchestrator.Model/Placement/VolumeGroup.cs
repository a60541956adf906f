using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Placement;

/// <summary>The services of a stack that must run on one node, because a chain of common volumes or sidecars
/// connects them.</summary>
/// <param name="Volumes">All volumes of these services.</param>
/// <param name="Others">The services, except the one for which the group was found.</param>
internal sealed record VolumeGroup(IReadOnlyList<string> Volumes, IReadOnlyList<Service> Others)
{
    public static VolumeGroup Of(ClusterState state, Service service, IEnumerable<string> volumes, int slot)
    {
        var stack = state.Stacks.GetValueOrDefault(service.Stack)?.Spec;
        var outside = (stack?.Services ?? []).Where(s => s.Name != service.Name && s.Mode != ServiceMode.Global)
            .Select(s => (s.Name, Volumes: VolumesOf(stack!, s, DataPaths.NearestSlot(s, slot))))
            .Where(s => s.Volumes.Count > 0).ToList();
        var (all, others) = (volumes.ToList(), new List<Service>());
        while (outside.FindIndex(s => s.Volumes.Exists(all.Contains)) is >= 0 and var index)
        {
            all.AddRange(outside[index].Volumes.Except(all).ToList());
            if (state.Services.GetValueOrDefault(ServiceIds.Of(service.Stack, outside[index].Name)) is { } other)
                others.Add(other);
            outside.RemoveAt(index);
        }
        return new(all, others);
    }

    /// <summary>Returns what a node should offer for the first volume of the group, the most important first. The
    /// other services will need this node, too.</summary>
    /// <param name="spec">The spec of the replica that is placed now.</param>
    /// <param name="nodesOf">Returns the nodes on which a service has replicas.</param>
    public IEnumerable<Filter> Wishes(ServiceSpec spec, Func<Service, IEnumerable<string>> nodesOf)
    {
        if (Others.Count == 0)
            yield break;
        yield return new("not allowed for the other services of its volumes", c =>
            Others.All(other => NodeRules.Suits(other.Spec, c.Node, c.Cluster)
                && NodeOffers.Offers(c.Node, other.Spec)));
        if (Others.SelectMany(nodesOf).ToHashSet(StringComparer.Ordinal) is { Count: > 0 } nodes)
            yield return new("without the other services of its volumes", c => nodes.Contains(c.Node.Id));
        var needs = Others.Where(other => !nodesOf(other).Any()).Select(other => other.Spec).Append(spec)
            .Select(s => s.Reservations).OfType<Resources>().ToList();
        var (nanoCpus, bytes) = (needs.Sum(r => r.NanoCpus), needs.Sum(r => r.MemoryBytes));
        if (nanoCpus + bytes > 0)
            yield return new("too small for the other services of its volumes", c =>
                c.FreeNanoCpus >= nanoCpus && c.FreeMemoryBytes >= bytes);
    }

    private static List<string> VolumesOf(StackSpec stack, ServiceSpec spec, int slot) =>
    [
        .. VolumeNames.Local(stack.Name, spec, slot),
        .. DataPaths.Joined(stack, spec, slot),
        .. SidecarLinks.Ties(stack, spec),
    ];
}
