using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>The data that a slot has last written at one mount.</summary>
/// <param name="Mount">Its target is empty if the record is from a release that stored none.</param>
/// <param name="IsMounted">False if only the record tells of the mount, because the service no longer has it.</param>
internal sealed record WrittenData(MountedData Mount, Volume Volume, VolumeCopy Copy, VolumeUser User, bool IsMounted)
{
    public int Slot => User.Slot;

    /// <summary>Returns the records of all copies that may have data, by the ids of services. Those of a job's runs
    /// count for the job.</summary>
    public static ILookup<string, WrittenData> Index(ClusterState state) => (
        from volume in state.Volumes.Values
        from copy in volume.Copies
        where (copy.Filled || copy.Doubtful) && copy.IsOnlyHere()
        from user in copy.Users
        select new WrittenData(new MountedData("", volume.Name, ""), volume, copy, user, IsMounted: false))
        .ToLookup(data => data.User.ServiceId.Split('@')[0]);

    /// <param name="records">Those of <see cref="Index"/> for one service.</param>
    /// <param name="service">Null if the service no longer exists.</param>
    public static List<WrittenData> Of(IEnumerable<WrittenData> records, Service? service)
    {
        var mounted = (from data in records
                       from mount in service is null ? [] : MountedData.Of(service.Stack, service.Spec, data.Slot)
                       where mount.IsWritable && mount.Volume == data.Volume.Name
                       select data with { Mount = mount, IsMounted = true }).ToList();
        var covered = mounted.Select(data => (data.Slot, data.Mount.Target)).ToHashSet();
        var remembered = from data in records
                         from target in data.User.UsedRevision == 0 && service is null ? [""] : data.User.Targets
                         where !covered.Contains((data.Slot, target))
                         group data with { Mount = data.Mount with { Target = target } }
                             by (data.Slot, target.Length > 0 ? target : data.Volume.Name);
        return [.. mounted, .. remembered.Select(each => each.MaxBy(data => data.User.UsedRevision)!)];
    }
}
