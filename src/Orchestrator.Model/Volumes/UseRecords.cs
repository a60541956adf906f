using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Records which data each mount has last written. A record outlives its service, as the data does.</summary>
internal static class UseRecords
{
    /// <summary>Notes that a replica begins or ends to use a volume.</summary>
    public static void Note(Draft draft, Replica replica, string name)
    {
        var nodeId = replica.NodeOf(name);
        if (draft.Level < FormatLevel.Fifth
            || draft.Volume(name)?.On(nodeId)?.UserOf(replica.ServiceId, replica.Slot)?.ReplicaId != replica.Id)
            return;
        var user = draft.Edit(name).On(nodeId)!.UserOf(replica.ServiceId, replica.Slot)!;
        Set(user, TargetsOf(replica.Stack, replica.Spec, replica.Slot, name), draft.Revision);
        // The service comes first, because the replica may be older than its x-orc-backup.
        ServiceSpec[] specs = [draft.Service(replica.ServiceId)?.Spec ?? replica.Spec, replica.Spec];
        user.SkipsBackups = draft.Level >= FormatLevel.Eighth
            && specs.Select(spec => SkipsBackups(replica, spec, name)).OfType<bool>().FirstOrDefault();
    }

    /// <summary>Makes the records from the present specs when the cluster reaches the fifth format level.</summary>
    public static void RecordAll(Draft draft)
    {
        foreach (var name in draft.Volumes.Select(volume => volume.Name).ToList())
            foreach (var user in draft.Edit(name).Copies.SelectMany(copy => copy.Users))
                if (draft.Service(user.ServiceId) is { } service
                    && TargetsOf(service.Stack, service.Spec, user.Slot, name) is [_, ..] targets)
                    Set(user, targets, IsAsked(service, user) ? draft.Revision : 0);
    }

    /// <summary>Returns whether the slot has a replica whenever its service runs.</summary>
    public static bool IsAsked(Service service, VolumeUser user) => IsAsked(service.Spec, user) && !service.Removing;

    public static bool IsAsked(ServiceSpec spec, VolumeUser user) =>
        !user.OfSlot || spec.Mode == ServiceMode.Global || user.Slot <= Math.Max(1, spec.Replicas);

    /// <summary>Returns the revision at which a replica or a restore last changed the copy.</summary>
    public static ulong LastWritten(VolumeCopy copy) =>
        copy.Users.Select(user => user.UsedRevision).Append(copy.RestoredRevision).Max();

    /// <summary>Chooses among the copies of a volume for a slot that has none. Copies that services still use come
    /// first. Those of the same slot follow, because its service may have been renamed.</summary>
    public static List<VolumeCopy> ChooseLatest(ClusterState state, List<VolumeCopy> copies, int slot)
    {
        bool IsPresent(VolumeUser user) =>
            state.Services.GetValueOrDefault(user.ServiceId) is { } service && IsAsked(service, user);
        if (copies.FindAll(copy => copy.Users.Any(IsPresent)) is [_, ..] present)
            return present;
        // The slot of a global service is only the number of a node.
        var ofSlot = copies.FindAll(copy => copy.Users.Any(user => user.OfSlot && user.Slot == slot));
        var candidates = ofSlot.Count > 0 ? ofSlot : copies;
        var newest = candidates.Max(LastWritten);
        return candidates.FindAll(copy => LastWritten(copy) == newest);
    }

    /// <summary>Returns the copy of a volume without a name that decides where the slot prefers to run. One that a user
    /// has moved or restored comes first.</summary>
    public static VolumeCopy? FindUnnamed(ClusterState state, Service service, int slot) =>
        VolumeNames.Pinning(service.Stack, service.Spec, slot).Where(VolumeNames.IsOfSlot)
            .Select(name => state.Volumes.GetValueOrDefault(name)?.Of(service.Id, slot)).OfType<VolumeCopy>()
            .Where(copy => state.Nodes.ContainsKey(copy.NodeId)).MaxBy(copy => copy.Arrival.Length > 0);

    /// <returns>Null if the spec does not write to the volume.</returns>
    private static bool? SkipsBackups(Replica replica, ServiceSpec spec, string volume) =>
        TargetsOf(replica.Stack, spec, replica.Slot, volume) is not [_, ..] targets ? null
        : DataTies.Of(replica.Stack, spec, replica.Slot, volume) == DataTie.Ephemeral
            || targets.TrueForAll(target => MountedData.IsLeftOut(spec, target));

    private static List<string> TargetsOf(string stack, ServiceSpec spec, int slot, string volume) =>
    [
        .. MountedData.Of(stack, spec, slot).Where(mount => mount.IsWritable && mount.Volume == volume)
            .Select(mount => mount.Target),
    ];

    private static void Set(VolumeUser user, List<string> targets, ulong revision)
    {
        user.Targets.Clear();
        user.Targets.Add(targets);
        user.UsedRevision = revision;
    }
}
