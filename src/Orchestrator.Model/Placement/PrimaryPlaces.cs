using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Placement;

/// <summary>Chooses the primary node of a shared volume, and keeps replicas waiting while that cannot serve them. The
/// replicas themselves are placed like those without a volume.</summary>
internal static class PrimaryPlaces
{
    /// <summary>Returns the reason why no replica with this spec may be placed now, or null.</summary>
    public static Explanation? WaitsFor(ClusterState state, Service service, ServiceSpec spec) =>
        !spec.HasSharedVolume() ? null : SharedVolumes.NamesOf(service.Stack, spec)
            .Select(name => FindHold(state, name)
                ?? (FindObstacle(state, service, spec, name) is { } found ? Explanation.NoNode(found) : null))
            .FirstOrDefault(why => why is not null);

    /// <summary>Returns the mounts of a replica that gets this node.</summary>
    public static IEnumerable<VolumeClient> Plan(ClusterState state, Service service, ServiceSpec spec, Node node) =>
        from name in SharedVolumes.NamesOf(service.Stack, spec)
        select new VolumeClient
        {
            Volume = name, IsEncrypted = SharedVolumes.NeedsEncryption(state, service.Stack, spec),
            NodeId = SharedVolumes.FindPrimary(state.Volumes.GetValueOrDefault(name))?.NodeId
                ?? ChooseFirst(state, service, spec, name, node).Id,
        };

    /// <summary>Returns why the node should not get a volume of these services, or null. Constraints may say where
    /// data must stay, so the node has to meet those of one service.</summary>
    public static string? FindMisfit(ClusterState state, Node node, IReadOnlyList<Service> services) =>
        services.Select(service => FindLack(state, node, service.Stack, service.Spec)).Append(FindFullness(state, node))
            .FirstOrDefault(lack => lack is not null)
        ?? (services.Any(service => NodeRules.Allows(service, node, state.Cluster)) ? null
            : $"the constraints of {services[0].Id} exclude {node.Hostname}");

    // A hold ends by itself, so it must fail no apply.
    private static Explanation? FindHold(ClusterState state, string name) =>
        SharedVolumes.FindPrimary(state.Volumes.GetValueOrDefault(name)) is { Held.Length: > 0 } copy
            ? Explanation.DataIsHeld(name, copy.Held) : null;

    private static string? FindObstacle(ClusterState state, Service service, ServiceSpec spec, string name)
    {
        var volume = state.Volumes.GetValueOrDefault(name);
        return SharedVolumes.FindCopies(volume) switch
        {
            [] => DataRules.WhyNotBegin(state, name)?.ToString()
                ?? FindHolders(state, service, name).Select(holder => holder.Answers()
                    ? FindLack(state, holder, service.Stack, spec) : $"{holder.Hostname} does not answer")
                .Select(lack => lack is null ? null : $"volume {name} has files, but {lack}").FirstOrDefault(),
            [var copy] => FindObstacle(state, service, spec, volume!, copy),
            var copies => DataRules.WhyNotStart(state, volume!, copies[0])?.ToString() ?? DescribeSplit(name),
        };
    }

    public static string DescribeSplit(string volume) =>
        $"volume {volume} has different files on several nodes, so it cannot be shared; bring them into one copy, and "
        + $"remove the others with `orc volume rm --force --node NODE {volume}`";

    private static string? FindObstacle(
        ClusterState state, Service service, ServiceSpec spec, Volume volume, VolumeCopy copy)
    {
        if (state.Nodes.GetValueOrDefault(copy.NodeId) is not { } node || !node.Answers())
            return SharedVolumes.DescribeLoss(state, volume, copy);
        var lack = FindLack(state, node, service.Stack, spec)
            ?? (copy.Server is null ? FindFullness(state, node) : null);
        return lack is not null ? $"volume {volume.Name} cannot be served, because {lack}"
            : DataRules.WhyNotStart(state, volume, copy)?.ToString();
    }

    private static string? FindLack(ClusterState state, Node node, string stack, ServiceSpec spec) =>
        !node.Description.HasNfs ? $"{node.Hostname} {Filter.HasNfs.Predicate}"
        : node.Description.WireguardKey.Length == 0 && SharedVolumes.NeedsEncryption(state, stack, spec)
            ? $"{node.Hostname} has no WireGuard" : null;

    private static string? FindFullness(ClusterState state, Node node) =>
        state.Volumes.Values.Count(volume => volume.On(node.Id)?.Server is not null) < SharedVolumes.MaxPerNode ? null
            : $"{node.Hostname} has {SharedVolumes.MaxPerNode} shared volumes already";

    // Files that the apply has found come first. The node of the replica is next, because it has pulled the image.
    private static Node ChooseFirst(ClusterState state, Service service, ServiceSpec spec, string name, Node own)
    {
        if (FindHolders(state, service, name).FirstOrDefault() is { } holder)
            return holder;
        var needsPool = VolumeNames.MountsOf(service.Stack, spec, 1, name).Any(mount => mount.Standby is not null);
        var old = state.Volumes.GetValueOrDefault(name);
        return state.Ranking.Select(rank => state.Nodes[rank.NodeId]).Prepend(own)
            .Where(node => NodeRules.Suits(spec, node, state.Cluster) && FindMisfit(state, node, [service]) is null)
            .OrderBy(node => (old?.On(node.Id) is not null, needsPool && !node.Description.KeepsStandbys))
            .FirstOrDefault(own);
    }

    private static IEnumerable<Node> FindHolders(ClusterState state, Service service, string name) =>
        from data in state.Stacks.GetValueOrDefault(service.Stack)?.Holders ?? []
        where data.Name == name && !HeldData.IsRecorded(state, name)
        from node in data.NodeIds.Select(state.Nodes.GetValueOrDefault).OfType<Node>()
        orderby !node.Answers()
        select node;
}
