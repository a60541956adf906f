namespace Orchestrator.Model.Placement;

/// <summary>A replica that needs a node.</summary>
/// <param name="Service">The service of the replica.</param>
/// <param name="Replica">The replica with its spec, even if the operation that creates it leaves out the spec.</param>
/// <param name="IsNew">True if the replica is not in the state yet.</param>
/// <param name="IsFirstStart">True if no replica of the slot has run this spec yet. Then the replica waits for the
/// services that it depends on.</param>
/// <param name="Only">The only node that the replica may be on, or null for any node.</param>
/// <param name="Predecessors">Older replicas of the slot that must leave their nodes. They continue to serve until this
/// replica is ready.</param>
internal sealed record Wanted(Service Service, Replica Replica, bool IsNew, bool IsFirstStart, Node? Only, IReadOnlyList<Replica> Predecessors)
{
    /// <summary>Returns groups of replicas that have the same requirements for their node. The order is the same in
    /// each reconciliation. Otherwise a replica could take the room that an earlier reconciliation made for another one
    /// by stopping replicas. Replicas that move come first, because the old replica is stopped if its successor finds
    /// no node.</summary>
    public static IEnumerable<List<Wanted>> Alike(IEnumerable<Wanted> wanted)
    {
        List<Wanted> alike = [];
        foreach (var next in wanted.GroupBy(w => w.Service.Id, StringComparer.Ordinal).SelectMany(InOrder))
        {
            if (alike.Count > 0 && (alike[0].Service.Id, alike[0].Replica.SpecRevision) != (next.Service.Id, next.Replica.SpecRevision))
            {
                yield return alike;
                alike = [];
            }
            alike.Add(next);
        }
        if (alike.Count > 0)
            yield return alike;
    }

    private static IEnumerable<Wanted> InOrder(IEnumerable<Wanted> ofService) => ofService.OrderBy(w => w.Predecessors.Count == 0)
        .ThenBy(w => w.IsNew ? ulong.MaxValue : w.Replica.CreatedRevision).ThenBy(w => w.Replica.SpecRevision).ThenBy(w => w.Replica.Slot);
}
