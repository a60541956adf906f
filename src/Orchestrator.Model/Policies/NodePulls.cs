using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>Tells which images the cluster has asked a node to have. It gets the logins only for these.</summary>
public static class NodePulls
{
    /// <summary>A standby pulls the images of its volumes' services, so that a failover need not wait.</summary>
    public static IEnumerable<string> ImagesOf(ClusterState state, string nodeId)
    {
        var on = state.ReplicasOn(nodeId);
        foreach (var replica in on.All.Values.Where(replica => replica.IsLive()).Concat(on.Preparing.Values))
            yield return replica.Spec.Container.Image;
        foreach (var spec in StandbyGroups.Of(state).Where(g => g.Record.NodeId == nodeId).SelectMany(g => g.Specs))
            yield return spec.Container.Image;
    }
}
