using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Fencing;

/// <summary>Explains to users why a replica whose node is silent or down is not replaced yet, or why it hangs
/// on the primary node of a shared volume.</summary>
public static class HeldReplica
{
    /// <summary>Returns the explanation, or null if the node answers, or if the replica is replaced at once.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="replica">A replica of this state.</param>
    /// <param name="nowMs">The leader's clock.</param>
    public static string? Explain(ClusterState state, Replica replica, long nowMs)
    {
        if (!replica.IsLive() || state.Nodes.GetValueOrDefault(replica.NodeId) is not { } node)
            return null;
        if (node.Answers() && SharedVolumes.FindHanging(state, replica) is { IsOutdated: false } client
            && state.Volumes.GetValueOrDefault(client.Volume) is { } volume && volume.On(client.NodeId) is { } copy)
            return SharedVolumes.DescribeLoss(state, volume, copy);
        if (node.IsSilent() && !replica.Rebalancing)
            return $"{node.Hostname} is silent, but the replica may still run there";
        if (!NodeRules.IsHeld(replica, node))
            return null;
        if (NodeRules.WaitsForNode(replica))
            return $"{node.Hostname} does not answer; the job has only one attempt, and fails if the node stays away "
                + $"for {Amount.Time(SilenceLimits.Of(state).JobLostMs)}";
        if (!replica.Spec.IsFenced())
            return $"{node.Hostname} stopped answering together with other nodes, probably because the network failed, "
                + "so its replicas are replaced slowly";
        if (LeaseExtensions.SilentExtender(state, replica) is { } standby)
            return $"{node.Hostname} and its standby, {standby}, do not answer, and may keep the replica running; it "
                + $"waits for one of them, or for `orc node rm --force {node.Hostname}` if that machine is gone";
        if (replica.Spec.IsDefault(DefaultKeys.Fence))
            return $"{node.Hostname} does not answer, and has its volume; the replica may still run there";
        if (VolumeNames.OnNode(replica).FirstOrDefault() is { } own && !FailsOver(replica.Spec))
            return $"{node.Hostname} does not answer, and has its volume; it waits for that node"
                + (replica.Spec.HasStandby() ? $", unless you fail over by hand with `orc volume failover {own}`" : "");
        var left = Math.Max(1000, node.AwaySinceMs() + StableIdentity.GoneAfterMs(replica.Spec) - nowMs) / 1000 * 1000;
        // Users can remove the node, so that the replica is replaced at once. They get this advice only if the replica
        // has no data there, because the record of the data would be lost with the node.
        var quicker = VolumeNames.OnNode(replica).Any() ? ""
            : $"; if that machine is off, `orc node rm --force {node.Hostname}` replaces it at once";
        return $"{node.Hostname} does not answer; the replica will be replaced in {Amount.Time(left)}, when the "
            + $"node has surely stopped it{quicker}";
    }

    private static bool FailsOver(ServiceSpec spec) =>
        spec.Container.Mounts.Any(mount => mount.Standby is { MaxLossMs: > 0 });

    /// <summary>Warns of each replica that must not run twice, and that may outlast the removal of its node.</summary>
    public static IEnumerable<string> WarnOfRemoval(ClusterState state, Node node) =>
        from replica in state.ReplicasOn(node.Id).All.Values
        where replica.IsLive() && replica.Spec.IsFenced()
        select $"{replica.ServiceId}.{replica.Slot} may still run on {node.Hostname}, for up to "
            + $"{Amount.Time(StableIdentity.FenceAfterMs(replica.Spec))} after its last contact; make sure that the "
            + "machine is off before a successor starts";
}
