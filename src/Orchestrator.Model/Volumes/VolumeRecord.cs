using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Volumes;

/// <summary>Extension methods for a volume's record, which lists a copy of the volume for each node that has it.
/// Methods that change the record need a copy of it, because objects in the state never change.</summary>
public static class VolumeRecord
{
    public static VolumeCopy? On(this Volume volume, string nodeId) => volume.Copies.FirstOrDefault(c => c.NodeId == nodeId);

    /// <summary>Returns the name that compose files use for the volume.</summary>
    public static string PresentName(this Volume volume) => volume.KnownAs.Length > 0 ? volume.KnownAs : volume.Name;

    /// <summary>Returns whether the volume is anonymous.</summary>
    public static bool IsUnnamed(this Volume volume) => volume.KnownAs.Length == 0 && VolumeNames.IsOfSlot(volume.Name);

    /// <summary>Returns the slots that may mean this volume: those that have used it, and the first one.</summary>
    internal static List<int> Slots(this Volume volume) =>
        [.. volume.Copies.SelectMany(copy => copy.Users).Select(user => user.Slot).Append(1).Distinct()];

    /// <summary>Returns the copy with the slot's data, or null if the slot never had one.</summary>
    /// <remarks>The service may have been global for a while, with a copy for each node. Such a copy can have the same
    /// slot number, but its data belongs to a node. So copies from the time as a replicated service are
    /// preferred.</remarks>
    public static VolumeCopy? Of(this Volume volume, string serviceId, int slot) =>
        volume.Copies.FirstOrDefault(c => c.UserOf(serviceId, slot) is { OfSlot: true })
        ?? volume.Copies.FirstOrDefault(c => c.IsOf(serviceId, slot));

    public static bool IsOf(this VolumeCopy copy, string serviceId, int slot) => copy.UserOf(serviceId, slot) is not null;

    public static VolumeUser? UserOf(this VolumeCopy copy, string serviceId, int slot) =>
        copy.Users.FirstOrDefault(u => u.Slot == slot && u.ServiceId == serviceId);

    public static bool IsOf(this VolumeCopy copy, string serviceId) => copy.Users.Any(u => u.ServiceId == serviceId);

    /// <summary>Returns the other copies in use that have the same data. Only a restored cluster can find such ones.
    /// </summary>
    public static IEnumerable<VolumeCopy> RivalsOf(this Volume volume, VolumeCopy copy) => volume.Copies.Where(other =>
        other.NodeId != copy.NodeId && other is { LeftBehind: false, Identity: not null }
        && other.Identity.Id == copy.Identity?.Id);

    /// <summary>Returns whether the node has snapshots from which the copy could continue.</summary>
    public static bool IsFollowedBy(this VolumeCopy copy, string nodeId) =>
        copy.Standby is { } standby && (standby.NodeId == nodeId || standby.Handover?.NodeId == nodeId);

    /// <summary>Returns whether the copy has data that other nodes lack, so that it ties replicas to its
    /// node.</summary>
    public static bool IsOnlyHere(this VolumeCopy copy) =>
        copy.Kind is PathKind.PathLocal or PathKind.PathChangedFile or PathKind.PathDevice;

    public static bool IsSingleFile(this Volume volume, VolumeCopy copy) =>
        copy.Kind == PathKind.PathChangedFile && DataPaths.IsPath(volume.Name);

    /// <summary>Returns whether the slot of an anonymous volume has left this copy, and has gone on without it.
    /// </summary>
    public static bool IsStale(this Volume volume, VolumeCopy copy) =>
        copy.Users.Count == 0 && (copy.Superseded || !copy.IsOnlyHere()) && volume.IsUnnamed();

    /// <summary>Returns whether release 0.7.0 has let all slots leave the copy, because none has changed it.</summary>
    public static bool IsSpare(this VolumeCopy copy) => copy is { IsUnchanged: true, Users.Count: 0 };

    /// <summary>Returns whether a node's report changes the kind of a path. A file stays changed, because the node
    /// compares it only with the start of the present container.</summary>
    public static bool WouldChange(this VolumeCopy copy, PathKind reported) => Enum.IsDefined(reported)
        && reported != copy.Kind && (copy.Kind, reported) != (PathKind.PathChangedFile, PathKind.PathUnchangedFile);

    /// <summary>Returns whether only global services wrote to the copy. Their data belongs to the node, and each node
    /// has its own.</summary>
    public static bool IsOfNodeAlone(this VolumeCopy copy, Func<string, Service?> service) =>
        copy.Users.Count > 0 && copy.Users.All(u => !u.OfSlot && service(u.ServiceId)?.Spec.Mode == ServiceMode.Global);

    /// <summary>Returns the volume's copy on the node, and creates it if there is none.</summary>
    public static VolumeCopy MakeOn(this Volume making, string nodeId, long nowMs)
    {
        if (making.On(nodeId) is { } known)
            return known;
        return making.Add(new VolumeCopy { NodeId = nodeId, CreatedMs = nowMs });
    }

    public static VolumeCopy Add(this Volume making, VolumeCopy copy)
    {
        making.Copies.Insert(making.Copies.Count(c => string.CompareOrdinal(c.NodeId, copy.NodeId) < 0), copy);
        return copy;
    }

    /// <summary>Records that a replica of the slot is placed on the node, so the slot's data is on this node and
    /// nowhere else. For a global service, the copies on other nodes stay, because each node has its own.</summary>
    public static void Take(this Volume making, string nodeId, string serviceId, int slot, string replicaId, long nowMs, bool isGlobal = false)
    {
        var shared = isGlobal || making.On(nodeId) is not null || VolumeNames.IsOfSlot(making.Name) ? null
            : making.Copies.FirstOrDefault(c => !c.LeftBehind && !c.IsOnlyHere());
        if (!isGlobal && making.Of(serviceId, slot) is { } before && before.NodeId != nodeId)
            making.Leave(before, serviceId, slot);
        var copy = making.MakeOn(nodeId, nowMs);
        copy.Kind = shared?.Kind ?? copy.Kind;
        copy.IsUnchanged = false;
        // A global service begins its own data with the old files that a node has.
        copy.Identity = copy.LeftBehind ? null : copy.Identity;
        var user = copy.UserOf(serviceId, slot);
        if (user is null)
            copy.Users.Add(user = new VolumeUser { ServiceId = serviceId, Slot = slot });
        (user.ReplicaId, user.Found, copy.LeftBehind) = (replicaId, copy.Filled && !copy.LeftBehind, false);
        user.OfSlot |= !isGlobal;
        if (user.Renews)
            (user.Renews, copy.Superseded, copy.Kind) = (false, true, PathKind.PathLocal);
        // The node sets these files aside, so it must not expect them.
        if (copy.Superseded && making.IsUnnamed())
            (user.Found, copy.Arrival) = (false, "");
    }

    /// <summary>Marks a copy as unused, because the volume was moved to another node, or its data was given
    /// up.</summary>
    public static void LeaveBehind(this VolumeCopy making)
    {
        making.Users.Clear();
        (making.LeftBehind, making.Held, making.Standby, making.PromotedSnapshot) = (true, "", null, "");
        making.Server = null;
    }

    /// <summary>Removes the slot from the users of this copy. The copy is removed, too, if no replica ever started with
    /// it and no other slot uses it.</summary>
    public static void Leave(this Volume making, VolumeCopy copy, string serviceId, int slot)
    {
        copy.Users.Remove(copy.UserOf(serviceId, slot));
        if (copy is { Filled: false, Doubtful: false, Users.Count: 0, Held: "" })
            making.Copies.Remove(copy);
    }
}
