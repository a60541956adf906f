using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Records the host names that slots with data had before their names were computed. A record stays when its
/// stack is removed, because the data stays, too.</summary>
internal static class HostnameChanges
{
    /// <summary>Returns the host name for a replica that is being placed, or an empty text if it needs none.</summary>
    public static string NameFor(Draft draft, Replica replica) =>
        draft.Level < FormatLevel.Fourth || !SlotHostnames.IsNeededBy(replica.Service, replica.Spec) ? ""
        : draft.KeptHostnames.GetValueOrDefault(SlotHostnames.KeyOf(replica.ServiceId, replica.Slot))
            ?? SlotHostnames.Computed(replica.ServiceId, replica.Slot);

    /// <summary>Records the present names of all slots when the cluster reaches the fourth format level.</summary>
    public static void RecordAll(Draft draft)
    {
        // Only its volumes remember the last replica of a slot that was scaled away or removed.
        var users = draft.Volumes.SelectMany(volume => volume.Copies).Where(copy => copy.Filled || copy.Doubtful)
            .SelectMany(copy => copy.Users);
        foreach (var user in users.Where(user => MayNeedName(draft, user)))
            Record(draft, user.ServiceId, user.Slot, SlotHostnames.OfReplica(user.ReplicaId));
        foreach (var service in draft.Services)
            foreach (var slot in draft.ReplicasOf(service.Id).Slots.Values)
                if (NameGiver(slot.All.Where(replica => replica.IsPlaced()).ToList()) is { } replica)
                    RecordPresent(draft, service, replica);
    }

    /// <summary>Returns the host name of a machine's replica if it can be the name of its slot, and else an empty
    /// text. The spec that a machine reports does not tell whether the name came from the compose file.</summary>
    public static string FoundIn(Draft draft, string serviceId, int slot, ServiceSpec reported)
    {
        var (name, key) = (reported.Container?.Hostname ?? "", SlotHostnames.KeyOf(serviceId, slot));
        return draft.Level >= FormatLevel.Fourth && CanBeOfSlot(draft, key, name) && reported.WritesData() ? name : "";
    }

    /// <summary>Makes the name with which a replica runs the name of its slot.</summary>
    public static void RecordPresent(Draft draft, Service service, Replica replica)
    {
        if (!SlotHostnames.IsNeededBy(service.Name, service.Spec)
            && !SlotHostnames.IsNeededBy(service.Name, replica.Spec))
            return;
        var given = replica.Spec.WithHostname(replica.SlotHostname).Container?.Hostname ?? "";
        if (given.Length == 0)
            Record(draft, service.Id, replica.Slot, SlotHostnames.OfReplica(replica.Id));
        else if (CanBeOfSlot(draft, SlotHostnames.KeyOf(service.Id, replica.Slot), given))
            Record(draft, service.Id, replica.Slot, given);
    }

    private static bool CanBeOfSlot(Draft draft, string key, string name) =>
        SlotHostnames.HasForm(name) && draft.KeptHostnames.All(kept => kept.Value != name || kept.Key == key);

    private static bool MayNeedName(Draft draft, VolumeUser user) => user.ReplicaId.Length > 0
        && (draft.Service(user.ServiceId) is not { } service || SlotHostnames.IsNeededBy(service.Name, service.Spec));

    // A live replica that has not started yet will run with its own name, and so will write its files under it.
    private static Replica? NameGiver(List<Replica> placed) =>
        placed.FindLast(replica => replica.IsServing()) ?? placed.FindLast(replica => replica.IsLive())
        ?? placed.FindLast(replica => replica.Observed.StartedMs > 0);

    private static void Record(Draft draft, string serviceId, int slot, string name)
    {
        var key = SlotHostnames.KeyOf(serviceId, slot);
        draft.KeptHostnames = name == SlotHostnames.Computed(serviceId, slot)
            ? draft.KeptHostnames.Remove(key) : draft.KeptHostnames.SetItem(key, name);
    }
}
