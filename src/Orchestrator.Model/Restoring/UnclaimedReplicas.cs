using Orchestrator.Model.State;

namespace Orchestrator.Model.Restoring;

/// <summary>
/// Shows users the unclaimed replicas. These are replicas that run, but whose service is missing in the backup from
/// which the cluster was restored.
/// </summary>
public static class UnclaimedReplicas
{
    /// <summary>
    /// Converts the unclaimed replicas of all nodes to <see cref="Replica"/> objects, so that <c>orc ps</c> can list
    /// them.
    /// </summary>
    public static IEnumerable<Replica> Of(ClusterState state) =>
        from node in state.Nodes.Values
        from held in node.Unclaimed
        select new Replica
        {
            Id = held.ReplicaId, ServiceId = held.ServiceId, Stack = held.Stack, Service = held.Service,
            Slot = held.Slot, NodeId = node.Id, Spec = held.Spec, Observed = held.Observed,
            Reason = ReplicaReason.Unclaimed,
            Message = $"the restored cluster has no service {held.ServiceId}; see orc doctor",
        };

    /// <summary>Returns a problem for <c>orc doctor</c> for each service that has unclaimed replicas.</summary>
    public static IEnumerable<Finding> Findings(ClusterState state) =>
        from replica in Of(state)
        group replica by (replica.Stack, replica.ServiceId) into service
        orderby service.Key.ServiceId
        select new Finding
        {
            Subject = "restore",
            Problem = $"{service.Count()} replicas of service {service.Key.ServiceId} run on "
                + $"{string.Join(", ", service.Select(r => state.Nodes[r.NodeId].Hostname).Distinct())}, but the "
                + "cluster, which was restored from a backup, does not have this service",
            Remedy = $"to keep them, apply the compose file of stack {service.Key.Stack} again (orc apply); to remove "
                + $"them: orc service rm {service.Key.ServiceId}",
        };
}
