using Orchestrator.Model.Backups;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Restoring;

/// <summary>Finds the data that stacks need and no ready node has, and decides what a restore does about it.</summary>
/// <param name="stack">The only stack that counts, or empty for all.</param>
public sealed class LostData(ClusterState state, string stack)
{
    private readonly SavedData _saved = new SavedData(state);

    /// <summary>The data of the stacks, whether it is lost or not.</summary>
    public IEnumerable<DataCopy> All =>
        _saved.Copies.Where(data => stack.Length == 0 || IsOf(data.Volume, data.Copy, stack));

    public IEnumerable<DataCopy> Lost => All.Where(IsLost);

    /// <summary>The lost data that users have declared dispensable. Its services begin with empty volumes.</summary>
    public IEnumerable<DataCopy> LeftOut =>
        Lost.Where(data => data is { Schedule: null, IsLeftOut: true, IsUnused: false });

    /// <summary>The lost data that must come back before its services start, or that has backups.</summary>
    public IEnumerable<DataCopy> Wanted =>
        Lost.Where(data => data.Schedule is not null || data is { IsLeftOut: false, Mounts.Count: > 0 });

    /// <summary>Names the data that does not come from a backup. A machine may have it from an earlier drill.</summary>
    public IEnumerable<string> DescribeFound() =>
        from data in All
        where !IsLost(data) && !data.IsShared && state.Cluster!.WaitingStacks.Contains(data.Volume.Stack)
            && data.Copy.RestoreId != state.Cluster.RestoreId
        select $"volume {data.Name} keeps the files that {data.Hostname} had already; `orc cluster restore "
            + $"{data.Volume.Stack} --replace` takes its backup instead";

    public IEnumerable<string> DescribeUnused() => Lost.Where(data => data is { Schedule: null, IsUnused: true })
        .Select(data => $"volume {data.Name} is not restored, because it has no backup; no service uses it");

    public IEnumerable<string> DescribeShared() =>
        from data in All
        where data is { IsShared: true, Schedule: not null } && state.Cluster is { IsDrill: false } cluster
            && cluster.WaitingStacks.Contains(data.Volume.Stack)
        select $"volume {data.Name} keeps its files, because no node holds them; if they are lost too, run "
            + $"`{BackupHistories.Advise(data.Volume.Stack, state.NowMs)}`";

    /// <summary>The stacks of which no data is missing.</summary>
    public List<string> Complete =>
    [
        .. from name in state.Stacks.Keys.Union(state.Cluster!.WaitingStacks)
           where stack.Length == 0 || name == stack
           where !Wanted.Any(data => data.Mounts.Count > 0 && IsOf(data.Volume, data.Copy, name))
           select name,
    ];

    /// <summary>Returns the operations that free the services from lost data that is left out, or that never existed.
    /// </summary>
    public List<Operation> GiveUp()
    {
        var unwritten = from volume in state.Volumes.Values
                        from copy in volume.Copies
                        where copy is { LeftBehind: false, Filled: false, Doubtful: false }
                        where (stack.Length == 0 || IsOf(volume, copy, stack)) && All.All(data => data.Copy != copy)
                        select (Volume: volume, Copy: copy);
        return
        [
            .. from lost in LeftOut.Select(data => (data.Volume, data.Copy)).Concat(unwritten)
               where lost.Copy.RemovedNode.Length > 0
               select new Operation
               {
                   ForgetVolume = new ForgetVolume
                   {
                       Name = lost.Volume.Name, NodeId = lost.Copy.NodeId, Force = true, LeavesFiles = true,
                   },
               },
        ];
    }

    /// <summary>Returns the reason why a backup must not, or cannot, replace lost data. Returns null if it can.
    /// </summary>
    public string? FindObstacle(DataCopy data)
    {
        if (state.Nodes.GetValueOrDefault(data.Copy.Standby?.NodeId ?? "") is { Status: NodeStatus.NodeReady } standby)
            return $"its standby {standby.Hostname} has newer files; run `orc volume failover {data.Name}`";
        if (state.Nodes.GetValueOrDefault(data.Copy.NodeId) is { Status: not NodeStatus.NodeReady })
            return $"its node {data.Hostname} is down; if that is lost for good, run `orc node rm --force "
                + $"{data.Hostname}`";
        if (data.Schedule is not null)
            return null;
        return data.Exemption == BackupGap.Preview
            ? $"previews have no backups; run `orc preview rm {data.Volume.Stack}`"
            : $"it has no backup; bring an archive with `orc volume restore {data.Name} FILE --node NODE`, or give it "
                + $"up with `orc volume rm --force {data.Volume.PresentName()} --node {data.Copy.NodeId}`";
    }

    // A file server outlives the nodes, and has newer files than any backup.
    private bool IsLost(DataCopy data) => !data.IsShared
        && (data.Copy.IsMissing || state.Nodes.GetValueOrDefault(data.Copy.NodeId)?.Status != NodeStatus.NodeReady);

    // A stack can also read the directory of another one, and leaves no record then.
    private bool IsOf(Volume volume, VolumeCopy copy, string name) => volume.Stack == name
        || copy.Users.Any(user => ServiceIds.StackOf(user.ServiceId) == name)
        || (state.Stacks.GetValueOrDefault(name)?.Spec.Services ?? []).Any(
            spec => MountedData.Of(name, spec, 1).Exists(mount => mount.Overlaps(volume.Name)));
}
