using Orchestrator.Model.State;

namespace Orchestrator.Model.Replicas;

/// <summary>
/// Manages replicas that run on a node, but whose service is missing in the backup from which the cluster was restored.
/// They go on running until they end, or a user applies their stack again or removes the service.
/// </summary>
internal static class Unclaimed
{
    public static void Put(Draft draft, Node node, FoundReplica held)
    {
        if (node.Unclaimed.Any(u => u.ReplicaId == held.ReplicaId))
            return;
        var next = node.Clone();
        next.Unclaimed.Add(held.Clone());
        draft.Put(next);
    }

    /// <summary>Removes the unclaimed replicas of a service, so that their agents stop them.</summary>
    /// <returns>False if there are none.</returns>
    public static bool RemoveService(Draft draft, string serviceId) =>
        Remove(draft, u => u.ServiceId == serviceId).Count > 0;

    /// <summary>Removes the unclaimed replicas of a stack, so that their agents stop them.</summary>
    /// <returns>False if there are none.</returns>
    public static bool RemoveStack(Draft draft, string stack) => Remove(draft, u => u.Stack == stack).Count > 0;

    /// <summary>Removes the record of an unclaimed replica that has ended.</summary>
    public static void Observe(Draft draft, SetObserved report)
    {
        if (report.Observed?.State.IsFinal() == true
            && draft.Node(report.NodeId)?.Unclaimed.Any(u => u.ReplicaId == report.ReplicaId) == true)
            Remove(draft, u => u.ReplicaId == report.ReplicaId);
    }

    public static List<(Node Node, FoundReplica Held)> Remove(Draft draft, Func<FoundReplica, bool> isMeant)
    {
        var removed = new List<(Node, FoundReplica)>();
        foreach (var node in draft.Nodes.Where(n => n.Unclaimed.Any(isMeant)).ToList())
        {
            var next = node.Clone();
            foreach (var held in node.Unclaimed.Where(isMeant))
            {
                next.Unclaimed.Remove(held);
                removed.Add((next, held));
            }
            draft.Put(next);
            draft.SweepLater();
        }
        return removed;
    }
}
