using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Checks moves and restores of volumes that are the paths of bind mounts.</summary>
internal static class PathTransfers
{
    /// <param name="state">The cluster's state.</param>
    /// <param name="path">The name of the volume. Other names than paths are accepted.</param>
    /// <param name="from">The node that gives the volume up, or null.</param>
    /// <param name="to">The node that gets the files.</param>
    /// <exception cref="Grpc.Core.RpcException">The transfer would harm other data.</exception>
    public static void Check(ClusterState state, string path, Node? from, Node to)
    {
        if (!DataPaths.IsPath(path))
            return;
        if (!DataPaths.MayHoldData(path))
            throw Refusals.Precondition($"{path} belongs to the system, so it is neither copied nor replaced");
        if (from?.Id == to.Id)
            return;
        if (Others(state, path, from).FirstOrDefault(other => DataPaths.IsWithin(path, other)) is { } outer)
            throw Refusals.Precondition($"{path} is a part of {outer}; name that directory, and this one goes with it");
        if (Others(state, path, to).FirstOrDefault(other => DataPaths.IsWithin(other, path)) is { } inner)
            throw Refusals.Precondition($"{path} on {to.Hostname} contains {inner}, which has other data of a service");
    }

    /// <summary>Returns whether the cluster knows the files that the node has at the path, so that they may be
    /// replaced.</summary>
    public static bool Replaces(ClusterState state, string path, Node to) =>
        state.Volumes.GetValueOrDefault(path)?.Copies.Any(copy => copy.NodeId == to.Id) == true
        || SharedData.Find(state, path) is not null;

    private static IEnumerable<string> Others(ClusterState state, string path, Node? node) =>
        from volume in state.Volumes.Values
        where DataPaths.IsPath(volume.Name) && volume.Name != path
            && volume.Copies.Any(copy => copy.NodeId == node?.Id && !copy.LeftBehind)
        select volume.Name;
}
