using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Fencing;

/// <summary>A standby extends the lease of the owner while it reaches no server. So the owner's silence alone does not
/// prove that its replicas have ended. The leader first recalls the extensions.</summary>
public static class LeaseExtensions
{
    public static bool IsPossible(Node? owner, Node? standby) =>
        owner?.Description.ExtendsLeases == true && standby?.Description.ExtendsLeases == true;

    /// <summary>Returns the ids of the nodes that may still keep the replica of a silent node running.</summary>
    public static IEnumerable<string> Outstanding(ClusterState state, Replica replica, Node node) =>
        !replica.Spec.HasStandby() ? []
        : VolumeNames.OnNode(replica)
            .Select(name => state.Volumes.GetValueOrDefault(name)?.On(node.Id)?.Standby).OfType<VolumeStandby>()
            .Where(standby => !IsRecalled(standby, node)).SelectMany(standby => standby.Extenders).Distinct();

    /// <summary>Returns the name of an extender that cannot be recalled, or null if there is none.</summary>
    public static string? SilentExtender(ClusterState state, Replica replica) =>
        (from id in state.Nodes.TryGetValue(replica.NodeId, out var owner) ? Outstanding(state, replica, owner) : []
         let node = state.Nodes.GetValueOrDefault(id)
         where node?.Status != NodeStatus.NodeReady
         select node?.Hostname ?? "a removed node").FirstOrDefault();

    public static bool IsRecalled(VolumeStandby standby, Node owner) =>
        standby.Silence is { IsRecalled: true } silence && silence.NodeRevision == owner.Revision;
}
