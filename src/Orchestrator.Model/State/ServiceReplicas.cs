using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>The replicas of one service by slot. A slot is the numbered place of a replica, such as web.1.</summary>
public sealed class ServiceReplicas
{
    internal static ServiceReplicas None { get; } = new(ImmutableSortedDictionary<int, SlotReplicas>.Empty, []);

    private ServiceReplicas(ImmutableSortedDictionary<int, SlotReplicas> slots, ImmutableSortedSet<int> unsettled) =>
        (Slots, Unsettled) = (slots, unsettled);

    public ImmutableSortedDictionary<int, SlotReplicas> Slots { get; }

    public IEnumerable<Replica> All => Slots.Values.SelectMany(s => s.All);

    /// <summary>The slots that need work from the reconciler. The list is updated with each change of the state, so
    /// that the reconciler need not check all slots.</summary>
    internal ImmutableSortedSet<int> Unsettled { get; }

    public SlotReplicas Slot(int slot) => Slots.GetValueOrDefault(slot, SlotReplicas.None);

    /// <summary>Returns whether the reconciler has nothing to do for the service. The list <see cref="Unsettled"/> also
    /// has all slots that the spec does not ask for. So if it is empty and the number of slots is right, no slot is
    /// missing either.</summary>
    internal bool IsSettled(Service service, AskedSlots asked) => service.IsAsleep() ? Unsettled.IsEmpty :
        !service.Removing && (service.IsEndedRun() || (!service.IsUnderWay() && Unsettled.IsEmpty && Slots.Count == asked.Count && !IsToEnd(service, asked)));

    private static bool IsToEnd(Service service, AskedSlots asked) => service.Run is { State: RunState.RunStopping } || (service.Run is not null && asked.Count == 0);

    internal ServiceReplicas Put(Replica replica) => new(Slots.SetItem(replica.Slot, Slot(replica.Slot).Put(replica)), Unsettled);

    internal ServiceReplicas Remove(Replica replica)
    {
        var slot = Slot(replica.Slot).Remove(replica.Id);
        return slot.All.IsEmpty
            ? new(Slots.Remove(replica.Slot), Unsettled.Remove(replica.Slot))
            : new(Slots.SetItem(replica.Slot, slot), Unsettled);
    }

    internal ServiceReplicas Without(IEnumerable<Replica> some) => some.Aggregate(this, (rest, replica) => rest.Remove(replica));

    internal ServiceReplicas WithSettled(int slot, bool settled) =>
        settled != Unsettled.Contains(slot) ? this : new(Slots, settled ? Unsettled.Remove(slot) : Unsettled.Add(slot));
}
