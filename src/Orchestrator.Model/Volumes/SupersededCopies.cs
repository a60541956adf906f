using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Keeps a slot from returning to older files of an anonymous volume. A cache may begin anew on any node, and
/// so leaves copies behind.</summary>
public static class SupersededCopies
{
    /// <summary>Lets the next replica of each slot begin with new anonymous volumes.</summary>
    internal static Refusal? Renew(Draft draft, RenewVolumes renew)
    {
        if (draft.Level < FormatLevel.Eighth)
            return Refuse.Conflict(LevelErrors.TooEarly("--renew-anon-volumes"));
        var names = draft.Volumes.Where(volume => volume.IsUnnamed() && volume.Copies.Any(c => c.IsOf(renew.ServiceId)))
            .Select(volume => volume.Name).ToList();
        foreach (var user in names.SelectMany(name => draft.Edit(name).Copies).SelectMany(copy => copy.Users))
            user.Renews |= user.ServiceId == renew.ServiceId;
        return null;
    }

    /// <summary>Returns the volumes that the node must set aside before it creates the replica's container.</summary>
    public static IEnumerable<string> Of(ClusterState state, Replica replica) =>
        from name in VolumeNames.Pinning(replica.Stack, replica.Spec, replica.Slot)
        let volume = state.Volumes.GetValueOrDefault(name)
        where volume?.On(replica.NodeId) is { Superseded: true } copy && volume.IsUnnamed()
            && copy.UserOf(replica.ServiceId, replica.Slot)?.ReplicaId == replica.Id
        select name;

    /// <summary>Notes that the copy of a replica that has started is the newest one of its slot.</summary>
    internal static void Note(Draft draft, Replica replica, string name)
    {
        if (draft.Level < FormatLevel.Sixth || replica.Observed.StartedMs == 0
            || draft.Volume(name) is not { } volume || !volume.IsUnnamed()
            || volume.On(replica.NodeId)?.UserOf(replica.ServiceId, replica.Slot)?.ReplicaId != replica.Id)
            return;
        foreach (var copy in volume.Copies.Where(copy => copy.Superseded != IsOlder(copy, replica)).ToList())
            draft.Edit(name).On(copy.NodeId)!.Superseded = IsOlder(copy, replica);
    }

    private static bool IsOlder(VolumeCopy copy, Replica writer) =>
        copy.NodeId != writer.NodeId && copy.Users.Count == 0 && !copy.LeftBehind;
}
