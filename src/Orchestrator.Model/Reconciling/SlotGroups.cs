using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Sorts the slots that a service asks for into groups by the state of their replicas. The group decides what
/// happens to a slot.</summary>
internal sealed class SlotGroups(ClusterState state, Service service, Moves moves)
{
    public SlotGroup Of(SlotView view)
    {
        if (view.Up.Count == 0)
            return SlotGroup.Missing;
        var staying = Staying(view);
        if (staying.Count == 0)
            return SlotGroup.Leaving;
        if (InOrder(staying.Where(r => r.SpecRevision == service.SpecRevision)).FirstOrDefault() is not { } current)
            return SlotGroup.Outdated;
        return current.IsHealthy() ? SlotGroup.Good : SlotGroup.Unproven;
    }

    /// <summary>Returns the replicas that may stay on their nodes.</summary>
    public List<Replica> Staying(SlotView view) => view.Up.FindAll(r => !moves.MustLeave(r));

    public List<Replica> Leaving(SlotView view) => view.Up.FindAll(moves.MustLeave);

    /// <summary>Sorts replicas that could fill the slot. If it has more than one, it should keep the first in this
    /// order.</summary>
    public IEnumerable<Replica> InOrder(IEnumerable<Replica> alike) =>
        alike.OrderByDescending(r => r.IsServing()).ThenByDescending(r => service.VersionOf(r).HasWorked())
            .ThenBy(r => r.FailuresInRow > 0).ThenBy(moves.MustLeave).ThenByDescending(r => r.State())
            .ThenByDescending(IsConfirmed);

    /// <summary>Returns whether the replica's node confirms its state. A backup can list a replica as running that has
    /// ended since, so the node must also have returned after a restore.</summary>
    public bool IsConfirmed(Replica replica) => state.Nodes.GetValueOrDefault(replica.NodeId) is { } node
        && node.Answers() && node.RestoreId == (state.Cluster?.RestoreId ?? "");
}
