using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Standbys;

/// <summary>Notices an owner whose files lack writes that a standby has got from it.</summary>
internal sealed class OwnerComparison(StandbyGroup group, StandbyFacts facts)
{
    // A standby that does not report must not keep the service down. A later report still shows an older disk.
    private const long PatienceMs = 20_000;

    // The state has a position for the time in which the standby is down, too. Each record is a change of the log.
    private const long RecordMs = 60_000;

    /// <summary>Returns the change of the records, or null if they are up to date.</summary>
    public ChangeStandby? Decide()
    {
        if (!group.HasEpochs)
            return null;
        var next = group.Volumes.ToDictionary(volume => volume.Name, Compare);
        // The volumes show one moment, so a user must choose for all of them.
        var isBehind = next.Values.Any(comparison => comparison.IsBehind);
        foreach (var comparison in next.Values)
            comparison.IsBehind = isBehind;
        var mustStop = isBehind && group.Users.Any(user => user.Desired == DesiredState.DesiredRunning);
        return mustStop || group.Volumes.Any(volume => !next[volume.Name].Equals(Known(volume)))
            ? new ChangeStandby { Compare = new StandbyComparisons { Volumes = { next } } } : null;
    }

    private StandbyComparison Known(Volume volume) =>
        volume.On(group.OwnerId)!.Standby.Comparison ?? new StandbyComparison();

    private StandbyComparison Compare(Volume volume)
    {
        var (copy, next) = (volume.On(group.OwnerId)!, Known(volume).Clone());
        var own = facts.On(group.OwnerId, volume.Name);
        var copies = facts.Reports.Keys.Where(nodeId => nodeId != group.OwnerId)
            .Select(nodeId => facts.On(nodeId, volume.Name)).OfType<PooledVolume>()
            .Where(other => other.Epoch == copy.Standby.Epoch).ToList();
        if (own is not null)
            Judge(next, copy, own, copies);
        if (own is not null && !IsUnseen(next.UnseenId, volume))
            next.UnseenId = "";
        if (next.Process == group.Owner!.Process)
            return next;
        var isComplete = own is not null && HasFilesOf(own, copy)
            && (group.Standby?.Status != NodeStatus.NodeReady
                || facts.On(group.Record.NodeId, volume.Name) is not null);
        if (isComplete || (next.WaitsSinceMs > 0 && facts.ClusterMs - next.WaitsSinceMs > PatienceMs))
            Complete(next, volume);
        else if (next.WaitsSinceMs == 0)
            next.WaitsSinceMs = facts.ClusterMs;
        return next;
    }

    private void Complete(StandbyComparison next, Volume volume)
    {
        (next.Process, next.WaitsSinceMs) = (group.Owner!.Process, 0);
        if (next.UnseenId.Length == 0)
            next.UnseenId = group.Record.Extenders.Prepend(group.Record.NodeId)
                .FirstOrDefault(nodeId => IsUnseen(nodeId, volume), "");
    }

    // A node that has returned without a copy reports none, so its report is awaited only for a while.
    private bool IsUnseen(string nodeId, Volume volume)
    {
        if (group.State.Nodes.GetValueOrDefault(nodeId) is not { } node || facts.On(nodeId, volume.Name) is not null)
            return false;
        var nowMs = facts.ClusterMs + (group.State.Cluster?.ClockShiftMs ?? 0);
        return !node.Answers() || nowMs - node.StatusSinceMs < PatienceMs;
    }

    private void Judge(StandbyComparison next, VolumeCopy copy, PooledVolume own, List<PooledVolume> copies)
    {
        // A node that only begins to take over has not got its files yet, and has no problem.
        if (!HasFilesOf(own, copy))
        {
            next.IsBehind |= own is { AssignedRevision: > 0, Problem.Length: > 0 } && copies.Count > 0;
            return;
        }
        if (!own.HasPosition)
            return;
        var missing = copies.Select(other => other.CopyPosition).Append(next.Position)
            .FirstOrDefault(position => Lacks(own, position));
        // After a user's choice, the owner still reports its verdict on the former epoch until it has the new order.
        next.IsBehind = (own.IsBehind && own.AssignedRevision == group.Record.AssignedRevision) || missing is not null;
        var newest = missing ?? facts.On(group.Record.NodeId, own.Name)?.CopyPosition ?? "";
        if (missing is not null)
            next.Position = missing;
        else if (copies.Exists(other => other.CopyPosition == newest) && newest.Length > 0 && newest != next.Position
            && Math.Abs(facts.ClusterMs - next.PositionMs) >= RecordMs)
            (next.Position, next.PositionMs) = (newest, facts.ClusterMs);
    }

    private static bool HasFilesOf(PooledVolume own, VolumeCopy copy) =>
        own.HasFiles && (copy.Arrival.Length == 0 || own.Arrival == copy.Arrival);

    // The standby's report can be newer than the owner's. So the owner itself judges the positions of its present run.
    private static bool Lacks(PooledVolume own, string position) =>
        SnapshotPositions.RunOf(position) != own.Run && !SnapshotPositions.Includes(own.Position, position);
}
