using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Records the host names of slots with data that differ from the computed ones: those from earlier releases,
/// and those from before a rename. A record stays when its stack is removed, because the data stays, too.</summary>
internal static class HostnameChanges
{
    private const int InheritingSlotsMost = 100;

    /// <summary>Returns the host name for a replica that is being placed, or an empty text if it needs none.</summary>
    public static string NameFor(Draft draft, Replica replica) =>
        draft.Level < FormatLevel.Fourth || !SlotHostnames.IsNeededBy(replica.Service, replica.Spec) ? ""
        : NameOf(draft, replica.ServiceId, replica.Slot);

    /// <summary>Gives each slot of a new service the name of the slot that has last written its data.</summary>
    public static void Inherit(Draft draft, StackSpec stack)
    {
        foreach (var spec in stack.Services.Where(_ => draft.Level >= FormatLevel.Fifth))
        {
            var id = ServiceIds.Of(stack.Name, spec.Name);
            if (draft.Service(id) is not null || !SlotHostnames.IsNeededBy(spec.Name, spec))
                continue;
            foreach (var slot in Enumerable.Range(1, Math.Clamp(spec.Replicas, 1, InheritingSlotsMost)))
                if (FindPredecessor(draft, stack.Name, spec, slot) is { } old && old.ServiceId != id)
                    Record(draft, id, slot, NameOf(draft, old.ServiceId, slot));
        }
    }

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

    /// <summary>Returns the names under which the parent has written the data of a preview's slots.</summary>
    public static Dictionary<string, string> OfCopies(Draft draft, Stack preview)
    {
        var names = new Dictionary<string, string>();
        foreach (var spec in preview.Spec.Services.Where(spec => SlotHostnames.IsNeededBy(spec.Name, spec)))
            foreach (var slot in Enumerable.Range(1, Math.Clamp(spec.Replicas, 1, InheritingSlotsMost)))
                if (FindSource(draft, preview, spec, slot) is { } source)
                    names[SlotHostnames.KeyOf(ServiceIds.Of(preview.Name, spec.Name), slot)] =
                        NameOf(draft, source, slot);
        return names;
    }

    // Several services may share a volume, so a new service takes a name only if it replaces the owner of that name.
    private static string? FindSource(Draft draft, Stack preview, ServiceSpec spec, int slot)
    {
        string InParent(ServiceSpec service) => ServiceIds.Of(PreviewNames.RootOf(preview.Name), service.Name);
        var mounted = MountedData.Of(preview.Name, spec, slot).Select(mount => mount.Volume).ToHashSet();
        if (preview.PreviewData.Volumes.FirstOrDefault(volume => mounted.Contains(volume.Name)) is not { } copy)
            return null;
        if (draft.Service(InParent(spec)) is { } namesake)
            return namesake.Id;
        return preview.Spec.Services.Select(InParent).Contains(copy.SourceServiceId) ? null : copy.SourceServiceId;
    }

    private static string StackOf(string id) => id.Split('/')[0];

    private static string NameOf(Draft draft, string serviceId, int slot) =>
        draft.Stack(StackOf(serviceId))?.PreviewData?.Hostnames.GetValueOrDefault(SlotHostnames.KeyOf(serviceId, slot))
        ?? draft.KeptHostnames.GetValueOrDefault(SlotHostnames.KeyOf(serviceId, slot))
        ?? SlotHostnames.Computed(serviceId, slot);

    // A service that has had this data under its own name keeps that name, because several may share the data.
    private static VolumeUser? FindPredecessor(Draft draft, string stack, ServiceSpec spec, int slot) => (
        from mount in MountedData.Of(stack, spec, slot)
        from copy in draft.Volume(mount.Volume)?.Copies ?? []
        from user in copy.Users
        where user.Slot == slot && user.Targets.Contains(mount.Target)
            && draft.Service(user.ServiceId) is null or { Removing: true }
        select user).MaxBy(user => (user.ServiceId == ServiceIds.Of(stack, spec.Name),
            user.ServiceId.EndsWith($"/{spec.Name}", StringComparison.Ordinal), user.UsedRevision));

    private static bool CanBeOfSlot(Draft draft, string key, string name) =>
        SlotHostnames.HasForm(name) && draft.KeptHostnames.All(kept => kept.Value != name || kept.Key == key
            || (draft.Level >= FormatLevel.Fifth && IsOfCopy(kept.Key, key)));

    private static bool IsOfCopy(string key, string other) => StackOf(key) != StackOf(other)
        && PreviewNames.RootOf(StackOf(key)) == PreviewNames.RootOf(StackOf(other));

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
