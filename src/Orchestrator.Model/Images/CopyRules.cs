namespace Orchestrator.Model.Images;

/// <summary>Decides how many nodes shall have each manifest of the cluster's registry, and which nodes can keep
/// one.</summary>
public static class CopyRules
{
    private const int CopiesDefault = 2;

    /// <summary>The number of nodes that shall have each manifest.</summary>
    public static int Wanted(Cluster? cluster) =>
        cluster is { RegistryCopies: > 0 } ? cluster.RegistryCopies : CopiesDefault;

    /// <summary>Returns whether the node answers, and is not being drained.</summary>
    public static bool IsLive(Node? node) =>
        node is { Status: NodeStatus.NodeReady, Availability: Availability.Active };

    /// <summary>Returns whether the node may delete the manifest, because enough other live nodes have it.</summary>
    internal static bool MayRelease(
        RegistryManifest manifest, string nodeId, Func<string, Node?> find, Cluster? cluster) =>
        manifest.NodeIds.Count(id => id != nodeId && IsLive(find(id))) >= Wanted(cluster);
}
