using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Backups;

/// <summary>A mount by which a slot sees some data.</summary>
internal sealed record DataMount(Service Service, int Slot, bool Writes, bool IsLeftOut)
{
    public DataTie TieOf(string volume) => DataTies.Of(Service.Stack, Service.Spec, Slot, volume);

    /// <summary>Returns whether the slot mounts an anonymous volume with data within the outer volume.</summary>
    public bool HasWithin(string outer, string unnamed) => MountedData.Of(Service.Stack, Service.Spec, Slot)
        .Any(data => data.Volume == outer && DataTies.FindHiddenPart(Service.Spec, data.Target) is { } path
            && outer != unnamed && VolumeNames.OfSlot(Service.Stack, Service.Name, Slot, path) == unnamed);

    /// <summary>Returns the present mounts of a volume by the slots that have used this copy. The data of a run
    /// belongs to its job.</summary>
    public static IEnumerable<DataMount> Of(ClusterState state, string volume, VolumeCopy copy) =>
        copy.Users.Count == 0 && DataPaths.IsPath(volume) ? OfReaders(state, volume) : OfUsers(state, volume, copy);

    // Only writers are recorded, but a node may have the only copy of a directory that was brought there for reading.
    private static IEnumerable<DataMount> OfReaders(ClusterState state, string path) =>
        from service in state.Services.Values
        where service is { Removing: false, Run: null }
        from mount in service.Spec.Container.Mounts
        where mount.ReadOnly && DataPaths.RecordOf(mount) is { } read && DataPaths.IsWithin(read, path)
        select new DataMount(service, 1, false, mount.NoBackup);

    private static IEnumerable<DataMount> OfUsers(ClusterState state, string volume, VolumeCopy copy) =>
        from user in copy.Users
        let service = state.Services.GetValueOrDefault(user.ServiceId.Split('@')[0])
        where service is { Removing: false }
        from data in MountedData.Of(service.Stack, service.Spec, user.Slot)
        where data.Volume == volume
        select new DataMount(service, user.Slot, data.IsWritable, MountedData.IsLeftOut(service.Spec, data.Target));
}
