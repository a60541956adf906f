using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Backups;

/// <summary>Connects the data of the nodes with the schedules that save it.</summary>
public sealed class SavedData
{
    private readonly ClusterState _state;
    private readonly ILookup<string, VolumeSchedule> _schedules;

    /// <param name="asked">A schedule that counts in place of those that the state has for its data.</param>
    public SavedData(ClusterState state, VolumeSchedule? asked = null)
    {
        var known = state.Cluster?.VolumeSchedules ?? [];
        (_state, _schedules) = (state, (asked is null ? known : known.Prepend(asked)).ToLookup(each => each.Volume));
        var shared = SharedData.All(state).ToDictionary(volume => volume.Name);
        var all = state.Volumes.Values.SelectMany(CopiesOf)
            .Where(data => !shared.ContainsKey(data.Volume.Name)
                || !SharedData.IsSeenBy(state, data.Volume.Name, data.Copy.NodeId))
            .Concat(shared.Values.Select(CopyOf)).ToList();
        var paths = all.Where(data => DataPaths.IsPath(data.Volume.Name)).ToLookup(DiskOf);
        Copies =
        [
            .. from data in all
               let near = DataPaths.IsPath(data.Volume.Name) ? paths[DiskOf(data)] : []
               where !near.Any(outer => Contains(outer, data))
               let inner = near.Where(each => Contains(data, each)).SelectMany(each => each.Mounts)
               select data with { Mounts = [.. data.Mounts, .. inner] },
        ];
    }

    public IReadOnlyList<DataCopy> Copies { get; }

    public DataCopy? Find(VolumeSchedule schedule) => Copies.FirstOrDefault(data =>
        data.Schedule is { } own && (own.Volume, own.Node) == (schedule.Volume, schedule.Node));

    /// <summary>Returns the other data that belongs to the same moment, because a chain of writers connects it.
    /// </summary>
    public List<DataCopy> CompanionsOf(DataCopy data)
    {
        var (group, outside) = (new List<DataCopy> { data }, Copies.Where(other => other != data).ToList());
        while (outside.FindIndex(other => group.Exists(other.HasWriterOf)) is >= 0 and var index)
        {
            group.Add(outside[index]);
            outside.RemoveAt(index);
        }
        return group[1..];
    }

    /// <summary>Returns the schedule, followed by those whose backups are made with it. Only schedules with the same
    /// times are joined, because additional backups would shorten the history of the rarer one.</summary>
    public List<VolumeSchedule> GroupOf(VolumeSchedule schedule) =>
        Find(schedule) is not { } data ? [schedule]
        : [schedule, .. CompanionsOf(data).Where(other => HasTimesOf(other, data)).Select(other => other.Schedule!)];

    /// <summary>Returns the other data of the stack that is saved at the same times.</summary>
    public IEnumerable<DataCopy> PeersOf(DataCopy data) =>
        data is { Schedule: null } or { Stack: "" } ? []
        : Copies.Where(other => other != data && other.Stack == data.Stack && HasTimesOf(other, data));

    /// <summary>Returns the other data of the stack that should return to the same moment as that of a schedule.
    /// </summary>
    public IEnumerable<DataCopy> RestoredWith(VolumeSchedule schedule) =>
        Find(schedule) is not { Stack.Length: > 0, IsUnused: false } data ? []
        : Copies.Where(other => other != data && other.Stack == data.Stack && !schedule.Stop
            && other is { IsUnused: false, Exemption: BackupGap.None, Schedule: { Stop: false } its }
            && its.Record.Plan.Schedule == schedule.Record.Plan.Schedule);

    /// <summary>Returns the data of the same writers that a backup of this schedule does not include.</summary>
    public List<DataCopy> ApartFrom(VolumeSchedule schedule) => Find(schedule) is not { } data ? []
        : CompanionsOf(data).FindAll(other => !HasTimesOf(other, data)
            && other is not ({ Schedule.OfCluster: true } or { Schedule: null, Exemption: not BackupGap.None }));

    /// <summary>Returns an anonymous volume that is mounted within the schedule's data, and has no backups.</summary>
    public DataCopy? FindHiddenPart(VolumeSchedule schedule) => Find(schedule) is not { } data ? null
        : ApartFrom(schedule).Find(other => other.Schedule is null && other.Copy.IsOnlyHere()
            && data.Mounts.Any(mount => mount.HasWithin(data.Volume.Name, other.Volume.Name)));

    /// <summary>Returns whether a schedule makes no backups for now. It stays, so that they can be restored.</summary>
    public bool Rests(VolumeSchedule schedule)
    {
        var (cluster, data) = (_state.Cluster!, Find(schedule));
        var volume = _state.Volumes.GetValueOrDefault(schedule.Volume) ?? data?.Volume;
        if (cluster.IsDrill || cluster.WaitingStacks.Contains(volume?.Stack ?? ""))
            return true;
        return schedule.OfCluster && (cluster.Backups?.Plan is not { Everything: true }
            || data is not { Exemption: BackupGap.None, IsDone: false, Copy.RemovedNode: "" });
    }

    /// <summary>Returns whether the data has a writer that did not run yet in an earlier state.</summary>
    public bool HasNewWriter(VolumeSchedule schedule, ClusterState earlier) => Find(schedule) is { } data
        && _state.ReplicasOn(data.Copy.NodeId).All.Values
            .Where(replica => replica.IsLive() && data.Writers.Contains(replica.ServiceId))
            .Any(writer => earlier.Replicas.GetValueOrDefault(writer.Id)?.State() != ReplicaState.Running);

    private bool HasTimesOf(DataCopy other, DataCopy data) =>
        other.Schedule is { } its && its.Record.Plan.Schedule == data.Schedule!.Record.Plan.Schedule && !Rests(its);

    // An inner path stands alone only if the outer one would not save it.
    private static bool Contains(DataCopy outer, DataCopy inner) =>
        outer.Volume != inner.Volume && DataPaths.IsWithin(inner.Volume.Name, outer.Volume.Name)
        && (outer is { Schedule.OfCluster: false } or { Schedule: not null, IsLeftOut: false }
            || (outer.Exemption == BackupGap.None && inner.Schedule is not { OfCluster: false }));

    private static string DiskOf(DataCopy data) => data.IsShared ? "" : data.Copy.NodeId;

    private DataCopy CopyOf(Volume shared) => new DataCopy(shared, shared.Copies[0], "")
    {
        Schedule = _schedules[shared.Name].OrderBy(each => each.OfCluster)
            .FirstOrDefault(each => each.Node.Length == 0 || !each.OfCluster),
        Mounts = [.. DataMount.Of(_state, shared.Name, shared.Copies[0])],
    };

    private IEnumerable<DataCopy> CopiesOf(Volume volume)
    {
        var used = volume.Copies.Where(copy => !copy.LeftBehind).ToList();
        foreach (var copy in used.Where(copy => copy.IsOnlyHere()
            || (copy.Kind == PathKind.PathUnchangedFile && !DataPaths.IsPath(volume.Name))))
        {
            var hostname = _state.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? copy.RemovedNode;
            var schedule = _schedules[volume.Name].OrderBy(each => each.OfCluster)
                .FirstOrDefault(each => each.Node == hostname
                    || (each is { Node: "", OfCluster: false } && used.Count == 1));
            var data = new DataCopy(volume, copy, hostname)
            {
                Schedule = schedule, Mounts = [.. DataMount.Of(_state, volume.Name, copy)],
            };
            if (copy.CopiedTo.Length == 0 && (schedule is not null || HasFiles(data)))
                yield return data;
        }
    }

    // Only a service tells how to mount a device. An anonymous volume without a slot has had a successor.
    private static bool HasFiles(DataCopy data) => (data.Copy.Filled || data.Copy.Doubtful) && !(data.IsUnused
        && (data.Copy.Kind is PathKind.PathDevice or PathKind.PathUnchangedFile || data.Volume.IsStale(data.Copy)));
}
