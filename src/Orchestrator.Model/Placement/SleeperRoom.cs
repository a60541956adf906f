using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Counts the room that sleeping services will need again on the nodes of their volumes.</summary>
internal sealed class SleeperRoom(ClusterState state)
{
    private readonly ILookup<string, Service> _tied =
        (from volume in state.Volumes.Values
         from copy in volume.Copies
         from user in copy.Users
         where state.Services.GetValueOrDefault(user.ServiceId) is { Spec.Reservations: not null } service
             && service.IsAsleep()
         select (copy.NodeId, user.ServiceId, user.Slot))
        .Distinct().ToLookup(slot => slot.NodeId, slot => state.Services[slot.ServiceId]);

    /// <summary>Returns the filter for nodes on which the replica leaves that room, if anything sleeps.</summary>
    public IEnumerable<Filter> WishesFor(ServiceSpec spec) => _tied.Count == 0 || spec.Reservations is null ? []
        : [new Filter("has sleeping services that need its room", candidate => Fits(candidate, spec))];

    private bool Fits(Candidate candidate, ServiceSpec spec)
    {
        var all = _tied[candidate.Node.Id].Select(service => service.Spec.Reservations).Append(spec.Reservations);
        return all.Sum(each => each.MemoryBytes) <= candidate.FreeMemoryBytes
            && all.Sum(each => each.NanoCpus) <= candidate.FreeNanoCpus;
    }
}
