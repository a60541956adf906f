using Orchestrator.Model.Fencing;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Planning;

/// <summary>Stands for the reports about standbys in a forecast. The copy of a lost owner stays as it is now. That of
/// a working owner catches up, unless its node has reported a problem, or lacks the files.</summary>
internal sealed class ImaginedStandbys(ClusterState start, StandbyFacts real, Departure departure)
{
    private readonly HashSet<string> _volumes = departure.NodeIds.Count == 0 ? [] :
    [
        .. from volume in start.Volumes.Values
           where volume.Copies.Any(copy => copy.Standby is not null && departure.NodeIds.Contains(copy.NodeId))
           select volume.Name,
    ];

    private (ClusterState? State, IReadOnlyList<StandbyGroup> Groups) _last = (null, []);

    /// <summary>Returns the groups whose volumes were on the leaving nodes at first.</summary>
    public IReadOnlyList<StandbyGroup> FindGroups(ClusterState state)
    {
        if (_volumes.Count > 0 && !ReferenceEquals(state, _last.State))
            _last = (state, [.. StandbyGroups.Of(state).Where(group => _volumes.Overlaps(NamesOf(group)))]);
        return _last.Groups;
    }

    public StandbyFacts Report(ClusterState state, long passedMs, Func<string, Silence> silenceOf)
    {
        var reports = real.Reports.Where(report => !departure.LostIds.Contains(report.Key)).ToDictionary();
        var clusterMs = real.ClusterMs + passedMs;
        foreach (var group in FindGroups(state))
            if (!departure.Spares(group.Owner))
                AnswerRecalls(reports, group);
            else if (!HasLostFiles(group))
                ReportCopying(reports, group, clusterMs);
        return new StandbyFacts(reports, clusterMs, silenceOf);
    }

    private static IEnumerable<string> NamesOf(StandbyGroup group) => group.Volumes.Select(volume => volume.Name);

    private static void AnswerRecalls(Dictionary<string, StandbyReport> reports, StandbyGroup group)
    {
        foreach (var nodeId in reports.Keys.ToList())
            if (LeaseRecalls.For(group, nodeId).ToList() is [_, ..] recalls)
                reports[nodeId] = new StandbyReport(reports[nodeId]) { Recalled = { recalls } };
    }

    private bool HasLostFiles(StandbyGroup group) =>
        departure.NodeIds.Contains(group.OwnerId) && real.On(group.OwnerId, group).Any(pooled => !pooled.HasFiles);

    private void ReportCopying(Dictionary<string, StandbyReport> reports, StandbyGroup group, long clusterMs)
    {
        Replace(reports, group.OwnerId, group, copy => new PooledVolume
        {
            HasFiles = true, Arrival = copy.Arrival, AssignedRevision = copy.Standby?.AssignedRevision ?? 0,
        });
        if (departure.Spares(group.Standby))
            Replace(reports, group.Record.NodeId, group, copy => new PooledVolume
            {
                Epoch = copy.Standby?.Epoch ?? 0, Snapshot = "forecast", FreshMs = clusterMs, HasImages = true,
                Handover = group.Handover,
            });
    }

    private void Replace(
        Dictionary<string, StandbyReport> reports, string nodeId, StandbyGroup group,
        Func<VolumeCopy, PooledVolume> describe)
    {
        var known = reports.GetValueOrDefault(nodeId) ?? new StandbyReport();
        var own = NamesOf(group).Zip(group.Copies, (name, copy) =>
            new PooledVolume(describe(copy)) { Name = name, Problem = real.On(nodeId, name)?.Problem ?? "" });
        reports[nodeId] = new StandbyReport
        {
            Obstacle = known.Obstacle, Recalled = { known.Recalled },
            Volumes = { known.Volumes.Where(other => !group.Has(other.Name)), own },
        };
    }
}
