using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Tells a node the identities of its files, and which replaced files it may delete.</summary>
public static class NodeDataOrders
{
    public static DataOrders For(ClusterState state, string nodeId, MachineReport report) => new DataOrders
    {
        Identities =
        {
            from found in report.Volumes
            let copy = state.Volumes.GetValueOrDefault(found.Name)?.On(nodeId)
            where copy is { Identity.Generation: > 0, Filled: true, LeftBehind: false }
                && !copy.Identity.Equals(found.Identity) && IsOf(copy, found)
            select new StoredVolume(found) { Identity = copy.Identity },
        },
        Deletable =
        {
            report.Replaced.Where(files => !MayBeLast(state, files) && !IsMissing(state, nodeId, report, files.Volume))
                .Select(files => files.Id),
        },
    };

    /// <summary>Returns the identities that a replica's node checks, and writes beside the files.</summary>
    public static Dictionary<string, DataIdentity> IdentitiesOf(ClusterState state, Replica replica) =>
        (from name in VolumeNames.OnNode(replica).Distinct(StringComparer.Ordinal)
         let copy = state.Volumes.GetValueOrDefault(name)?.On(replica.NodeId)
         where copy is { Identity: not null, LeftBehind: false, Kind: not PathKind.PathDevice } && replica.IsLive()
         select (name, copy.Identity)).ToDictionary(StringComparer.Ordinal);

    public static bool MayBeLast(ClusterState state, ReplacedFiles files) =>
        state.Volumes.GetValueOrDefault(files.Volume) is { } volume
        && (DataRules.IsEndangered(state, volume, files.Identity) || MayContinueElsewhere(state, volume, files));

    // A restored cluster can use an old copy, while the successor of these files is on a node that has not returned.
    private static bool MayContinueElsewhere(ClusterState state, Volume volume, ReplacedFiles files) =>
        files.Identity is not null && state.Cluster is { RestoreId.Length: > 0 } cluster
        && state.Nodes.Values.Any(node => node.RestoreId != cluster.RestoreId)
        && !volume.Copies.Any(copy => copy is { LeftBehind: false, Identity: not null }
            && DataIdentities.Compare(files.Identity, copy.Identity) == DataOrder.Older);

    // A restored cluster can expect the volume on a node that has only its replaced files.
    private static bool IsMissing(ClusterState state, string nodeId, MachineReport report, string name) =>
        state.Volumes.GetValueOrDefault(name)?.On(nodeId) is { Filled: true, LeftBehind: false }
        && report.Volumes.All(found => found.Name != name);

    // A record without an arrival accepts all files, because it may have been made for a volume that existed already.
    private static bool IsOf(VolumeCopy copy, StoredVolume found) =>
        (copy.Arrival.Length == 0 || copy.Arrival == found.Arrival)
        && DataRules.Matches(copy.Identity, copy.Arrival, found);
}
