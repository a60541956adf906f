using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Chooses a node for the replica that will replace another one, so that the node can pull the image while the
/// old replica still runs. Each choice is made as if the old replica had already left. The state reserves no room for
/// new replicas that wait for their image, so this class remembers which room is taken.</summary>
internal sealed class PullPlaces(ClusterState state)
{
    private readonly Scheduler _scheduler = new(state);
    private readonly VolumePlaces _volumes = new(state);

    /// <summary>Returns a node that can pull the image for the new replica of a slot, or null and the reason why there
    /// is none.</summary>
    public (Node? Node, Explanation Why) Choose(Wanted wanted, Replica? old)
    {
        var spec = PlacementRules.For(wanted.Service, wanted.Replica);
        Leave(old);
        var (node, reason) = Place(wanted, spec, old);
        Return(old, spec, node);
        return (node, reason);
    }

    /// <summary>Reserves room for a replica that starts beside the old one. It displaces no other replica.</summary>
    /// <returns>False if no node has that room.</returns>
    public bool TakeRoomBeside(Wanted wanted, Replica old) =>
        PlaceInFreeRoom(wanted, PlacementRules.For(wanted.Service, wanted.Replica), old).Placed.Count > 0;

    /// <summary>Reserves room for the new replica of a slot on the node that pulls its image. An earlier reconciliation
    /// chose this node. Without the reservation, a new replica of another slot could get the same room.</summary>
    public void Keep(Wanted wanted, Replica? old, Node node)
    {
        var spec = PlacementRules.For(wanted.Service, wanted.Replica);
        Leave(old);
        _scheduler.Claim(new(_scheduler, wanted.Service.Id, spec), node);
        Return(old, spec, node);
    }

    /// <summary>Frees the resources that were reserved for the successor. It is placed now, and the scheduler chooses
    /// the best node for it.</summary>
    public void Release(Wanted wanted, Node node)
    {
        var placed = wanted.Replica.Copy();
        (placed.NodeId, placed.Spec) = (node.Id, PlacementRules.For(wanted.Service, wanted.Replica));
        _scheduler.Leave(placed);
    }

    private (IReadOnlyList<Node> Placed, Explanation? Why) PlaceInFreeRoom(
        Wanted wanted, ServiceSpec spec, Replica? old)
    {
        var service = wanted.Service;
        var hasVolumes = _volumes.Concern(service, spec, wanted.Replica.Slot);
        var home = wanted.Replica.Preparation is { Done: true } known ? known.NodeId
            : hasVolumes || PrefersHome(spec) || (old is not null && Endings.KeepsFiles(service, old)) ? old?.NodeId
            : null;
        return hasVolumes ? _volumes.Place(_scheduler, wanted, spec, home)
            : wanted.Only is { } only ? _scheduler.PlaceOn(service.Id, spec, only)
            : _scheduler.PlaceAtHome(service.Id, spec, home);
    }

    private (Node? Node, Explanation Why) Place(Wanted wanted, ServiceSpec spec, Replica? old)
    {
        var (service, slot) = (wanted.Service, wanted.Replica.Slot);
        var (placed, reason) = PlaceInFreeRoom(wanted, spec, old);
        if (placed is [var fit])
            return (fit, Explanation.None);
        var filters = _volumes.FiltersOf(service, spec, slot, wanted.Only);
        return Preemption.IsOpenTo(state, service.Id, spec)
            && WithLower(new(_scheduler, service.Id, spec, filters), wanted, old) is { } node
            ? (node, Explanation.None)
            : (null, reason!);
    }

    /// <summary>Returns a node that will have room for the successor as soon as replicas of a lower priority stop. They
    /// are stopped when the successor is placed, after the node has pulled its image.</summary>
    private Node? WithLower(Placing placing, Wanted wanted, Replica? old) => (wanted.Only is { } only ? [only] : state.Nodes.Values)
        .OrderBy(n => n.Id != old?.NodeId).ThenBy(n => n.Id, StringComparer.Ordinal)
        .FirstOrDefault(n => placing.Refusal(_scheduler.CandidateOf(n).Without(LowerOn(n, placing))) is null);

    private IEnumerable<Replica> LowerOn(Node node, Placing placing) => state.ReplicasOn(node.Id).All.Values
        .Where(r => r.IsLive() && Preemption.IsBelow(state, r, placing.ServiceId, placing.Spec));

    /// <summary>Returns whether the replica has an ephemeral volume. Such a replica prefers its last node, because its
    /// data is there, but may also start elsewhere without the data.</summary>
    private static bool PrefersHome(ServiceSpec spec) => spec.Container?.Mounts.Any(m => m.Ephemeral) == true;

    private void Leave(Replica? old)
    {
        if (old is not null)
            _scheduler.Leave(old);
    }

    /// <summary>Reserves the room of the old replica again, because that one still runs. If the successor gets the same
    /// node, the two never run at once, so only the larger reservation is counted.</summary>
    private void Return(Replica? old, ServiceSpec next, Node? node)
    {
        if (old is null)
            return;
        if (node is null || node.Id != old.NodeId)
        {
            _scheduler.Return(old);
            return;
        }
        var (before, after) = (old.Spec.Reservations ?? new(), next.Reservations ?? new());
        var more = new Resources { NanoCpus = Math.Max(0, before.NanoCpus - after.NanoCpus), MemoryBytes = Math.Max(0, before.MemoryBytes - after.MemoryBytes) };
        if (more.NanoCpus + more.MemoryBytes > 0)
            _scheduler.Claim(new(_scheduler, "", new() { Reservations = more }), node);
    }
}
