using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>Decides which groups of volumes are saved at one moment. In each round, the databases come first. If the
/// moments must differ, their rows then name only files that the later backups have.</summary>
public sealed class BackupRounds(ClusterState state)
{
    private readonly SavedData _saved = new SavedData(state);

    /// <summary>Returns a round for each schedule that is due, so a group can be in several of them.</summary>
    /// <param name="isBusy">Tells the schedules that must begin no round. It is asked as late as possible.</param>
    public IEnumerable<List<SavedGroup>> ListDue(long nowMs, Func<VolumeSchedule, bool> isBusy) =>
        from schedule in VolumeSchedules.Due(state.Cluster, nowMs)
        where !isBusy(schedule) && !_saved.Rests(schedule)
        let own = GroupOf(schedule)
        where MayBegin(own, nowMs)
        let leads = !own.Stops && IsRegular(schedule, own.NodeId)
        select RoundOf(schedule, peer => MayBegin(peer, nowMs) && (IsDue(peer, nowMs) || (leads && MayFollow(peer))));

    /// <summary>Returns the round of a schedule, without the groups that are not wanted or were tried since a time.
    /// </summary>
    public List<SavedGroup> FindUnsaved(VolumeSchedule schedule, long sinceMs, Func<VolumeSchedule, bool> isWanted)
    {
        bool IsUnsaved(VolumeSchedule each) =>
            isWanted(each) && Math.Max(each.Record.Done?.AtMs ?? 0, each.Record.Failed?.AtMs ?? 0) < sinceMs;
        return IsUnsaved(schedule) && !_saved.Rests(schedule)
            ? RoundOf(schedule, peer => peer.Schedules.Any(IsUnsaved)) : [];
    }

    private List<SavedGroup> RoundOf(VolumeSchedule schedule, Func<SavedGroup, bool> joins)
    {
        List<SavedGroup> groups = [GroupOf(schedule)];
        foreach (var peer in _saved.Find(schedule) is { } data ? _saved.PeersOf(data) : [])
            if (!groups.Exists(group => group.Schedules.Contains(peer.Schedule!)))
                groups.Add(GroupOf(peer.Schedule!));
        return [.. groups.Where((group, index) => index == 0 || joins(group)).OrderBy(group => !group.IsDatabase)];
    }

    private SavedGroup GroupOf(VolumeSchedule schedule)
    {
        var schedules = _saved.GroupOf(schedule);
        var data = schedules.Select(_saved.Find).OfType<DataCopy>().ToList();
        return new SavedGroup(schedules, data is [var first, ..] ? first.Copy.NodeId : "",
            data.Exists(each => each.IsOfDatabase));
    }

    // The first backup of a new volume and a repeated attempt must not add backups to the history of the others.
    // But a node that returns has missed the last moment, so its stack gets a new one.
    private bool IsRegular(VolumeSchedule schedule, string nodeId) => schedule.Record.Done is not null
        && (schedule.Record.Failed is not { Bytes: 0 } failed
            || (state.Nodes.GetValueOrDefault(nodeId) is { Status: NodeStatus.NodeReady } node
                && node.StatusSinceMs > failed.AtMs));

    private static bool MayFollow(SavedGroup group) =>
        !group.Stops && group.Schedules.All(each => each.Record.Failed is not { Bytes: 0 });

    private static bool IsDue(SavedGroup group, long nowMs) =>
        group.Schedules.Any(each => VolumeSchedules.NextMs(each) <= nowMs);

    // Each attempt with --stop is an outage, so the failure of such a group waits for its next regular time.
    private static bool MayBegin(SavedGroup group, long nowMs) =>
        group.Schedules.All(each => !each.Stop || each.Record.Failed is null || VolumeSchedules.NextMs(each) <= nowMs);
}
