using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Placement;

/// <summary>Keeps the reservations of waiting slots free on the nodes that have their data. Such a slot can run nowhere
/// else, so a replica that takes its room would keep it down for good.</summary>
internal sealed class KeptRoom
{
    private readonly ClusterState _state;
    private readonly Dictionary<string, List<Wanted>> _byNode = new(StringComparer.Ordinal);

    /// <param name="waiting">The replicas that have no node yet.</param>
    /// <param name="departures">The moves of drains. Other replicas leave sooner, and would take their room.</param>
    public KeptRoom(ClusterState state, IEnumerable<Wanted> waiting, IEnumerable<VolumeDeparture> departures)
    {
        _state = state;
        foreach (var departure in departures.Where(each => each.Obstacle is null))
            foreach (var (service, slot) in departure.Slots.Where(each => each.Service.Spec.Reservations is not null))
                Claim(departure.Targets[0], new Wanted(
                    service, new Replica { Slot = slot, Spec = service.Spec }, true, false, null, []));
        foreach (var wanted in waiting.DistinctBy(each => (each.Service.Id, each.Replica.Slot)))
            if (wanted.Replica.Spec.Reservations is not null && FindHome(wanted) is { } home)
                Claim(home, wanted);
    }

    /// <summary>Ends the claim of a slot that has got its node.</summary>
    public void Release(Wanted placed)
    {
        foreach (var claims in _byNode.Values)
            claims.RemoveAll(each => each.Service.Id == placed.Service.Id && each.Replica.Slot == placed.Replica.Slot);
    }

    public IEnumerable<Filter> FiltersOf(string serviceId, ServiceSpec spec) =>
        _byNode.Count == 0 || spec.Reservations is null ? []
        : [new Filter("has room only for waiting services with data there", node => Leaves(node, serviceId, spec))];

    private void Claim(Node node, Wanted wanted) =>
        (_byNode[node.Id] = _byNode.GetValueOrDefault(node.Id) ?? []).Add(wanted);

    private Node? FindHome(Wanted wanted)
    {
        var (service, spec, slot) = (wanted.Service, wanted.Replica.Spec, wanted.Replica.Slot);
        var copy = VolumeNames.Pinning(service.Stack, spec, slot).ExceptShared(service.Stack, spec)
            .Select(name => _state.Volumes.GetValueOrDefault(name)?.Of(service.Id, slot))
            .FirstOrDefault(each => each is { Filled: true } && each.IsOnlyHere());
        return _state.Nodes.GetValueOrDefault(copy?.NodeId ?? "") is { } node
            && NodeRules.Suits(spec, node, _state.Cluster)
            && spec.Reservations.MemoryBytes <= node.Description.MemoryBytes
            && spec.Reservations.NanoCpus <= node.Description.NanoCpus
            && !_state.ReplicasOf(service.Id).Slot(slot).All.Any(each => each.NodeId == node.Id && each.IsLive())
                ? node : null;
    }

    // Slots with their data on one node do not keep each other out, or none of them would start.
    private bool Leaves(Candidate node, string serviceId, ServiceSpec spec)
    {
        if (_byNode.GetValueOrDefault(node.Node.Id) is not { } claims || claims.Exists(c => c.Service.Id == serviceId))
            return true;
        var kept = claims.Where(claim => !Yields(claim.Service, serviceId, spec))
            .Select(claim => claim.Replica.Spec.Reservations).ToList();
        static bool Fits(long asked, long kept, long free) => asked == 0 || asked + kept <= free;
        return Fits(spec.Reservations.MemoryBytes, kept.Sum(each => each.MemoryBytes), node.FreeMemoryBytes)
            && Fits(spec.Reservations.NanoCpus, kept.Sum(each => each.NanoCpus), node.FreeNanoCpus);
    }

    // A service gets the room of those that it could stop, and of those that need it.
    private static bool Yields(Service waiting, string serviceId, ServiceSpec spec) =>
        (PreviewNames.IsPreview(waiting.Stack) && !PreviewNames.IsPreview(ServiceIds.StackOf(serviceId)))
        || (spec.Preempts && waiting.Spec.Priority <= spec.Priority - Preemption.Margin)
        || (waiting.Stack == ServiceIds.StackOf(serviceId) && waiting.Spec.Affinity.Contains(spec.Name));
}
