using Orchestrator.Model.Images;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds the images of services that only the cluster has, and of which it has too few copies.</summary>
public static class ImageChecks
{
    // Each new image has a single copy for a moment.
    private const long CopyingMs = 60_000;

    public static IEnumerable<Finding> Of(ClusterState state, long nowMs) =>
        from use in Uses(state)
        let holders = LiveHolders(state, use.Manifest)
        where holders.Count < NeededCopies(state)
        where nowMs - use.Manifest.PushedMs >= CopyingMs || holders.Count == 0 || !CanBeCopied(state, use.Manifest)
        group use by (use.Service, Holder: holders.FirstOrDefault()?.Hostname) into uses
        let lost = uses.First().Manifest.NodeIds.Select(id => state.Nodes[id]).FirstOrDefault(SlotCheck.IsLost)
        select new Finding
        {
            Subject = "image", Stack = ServiceIds.StackOf(uses.Key.Service), About = uses.Key.Service,
            Cause = lost?.Hostname ?? "",
            Problem = $"image {uses.First().Image} of {uses.Key.Service}"
                + (uses.Count() > 1 ? $" ({uses.Count()} versions)" : "")
                + (uses.Key.Holder is { } node ? $" has a single copy, on node {node}" : " is on no active node"),
            Remedy = uses.Key.Holder is null ? "start or activate a node that has it, or build or load it again"
                : lost is not null ? $"start node {lost.Hostname}, which has another copy; if it stays away for "
                    + $"{CopyPlan.LostAfterMs / 60_000} minutes, another worker makes one"
                : "add a worker, or check the disks of the others; `orc cluster set registry-copies=1` accepts "
                    + "single copies",
        };

    /// <summary>Returns the names of the images that other nodes still copy from a drained node.</summary>
    public static IEnumerable<string> Leaving(ClusterState state, Node node) =>
        node is not { Availability: Availability.Drain, Status: NodeStatus.NodeReady } ? []
        : Uses(state).Where(use => use.Manifest.NodeIds.Contains(node.Id) && CanBeCopied(state, use.Manifest)
            && LiveHolders(state, use.Manifest).Count < CopyRules.Wanted(state.Cluster))
            .Select(use => use.Image).Distinct();

    /// <summary>Returns the records of an image that the cluster keeps. An outside registry's image has none.</summary>
    internal static IEnumerable<RegistryManifest> RecordsOf(ClusterState state, ContainerSpec container)
    {
        var repository = RegistryNames.Find(state, container.Image)?.Repository;
        return MadeImages.RecordsOf(state, container.ImageDigest)
            .DefaultIfEmpty(state.Registry.Find(repository ?? "", container.ImageDigest)).OfType<RegistryManifest>();
    }

    // A cluster with one worker has no place for a second copy. A worker that is down or drained still counts.
    private static int NeededCopies(ClusterState state) =>
        Math.Min(state.Nodes.Count > 1 ? 2 : 1, CopyRules.Wanted(state.Cluster));

    internal static IEnumerable<(string Service, string Image, RegistryManifest Manifest)> Uses(ClusterState state) =>
        from service in state.Services.Values
        where !service.Removing && !service.IsEndedRun()
        from container in NamedImages.ContainersOf(service).DistinctBy(c => c.ImageDigest)
        from manifest in RecordsOf(state, container)
        select (service.Id, container.Image, manifest);

    private static List<Node> LiveHolders(ClusterState state, RegistryManifest manifest) =>
        [.. manifest.NodeIds.Select(id => state.Nodes[id]).Where(CopyRules.IsLive)];

    private static bool CanBeCopied(ClusterState state, RegistryManifest manifest) => state.Nodes.Values.Any(node =>
        CopyRules.IsLive(node) && !manifest.NodeIds.Contains(node.Id)
        && manifest.Failed.All(failed => failed.NodeId != node.Id));
}
