using Orchestrator.Model.Images;
using Orchestrator.Model.Previews;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;

namespace Orchestrator.Model.Servers;

/// <summary>Shifts all times in the state when the leader's clock was adjusted, or when a server with a different clock
/// becomes the leader. So back-offs, deadlines and drains do not become shorter or longer.</summary>
internal static class ClockChanges
{
    /// <summary>Returns by how much the times in the state were shifted after the leader had decided on a change, and
    /// before the change is applied. Times in the change must be shifted by the same amount.</summary>
    public static long MissedBy(Change change, Cluster? cluster) =>
        change.HasClockShiftMs ? (cluster?.ClockShiftMs ?? 0) - change.ClockShiftMs : 0;

    /// <summary>Returns the operation with its times shifted by <paramref name="missedMs"/>, so that they match the
    /// times in the state.</summary>
    public static Operation Correct(Operation operation, long missedMs) => (missedMs, operation.KindCase) switch
    {
        (0, _) => operation,
        (_, Operation.KindOneofCase.CreateReplica) =>
            new() { CreateReplica = Shift(operation.CreateReplica, missedMs) },
        // A leader sends this operation again if it did not learn that the first one was applied. Then the times are
        // right already, so the second one must not shift them.
        (_, Operation.KindOneofCase.ShiftTimes) => new() { ShiftTimes = new() },
        _ => operation,
    };

    public static Refusal? Shift(Draft draft, long byMs)
    {
        if (byMs == 0)
            return null;
        if (draft.Cluster?.Clone() is { } cluster)
        {
            cluster.ClockShiftMs += byMs;
            var backups = cluster.VolumeSchedules.Select(s => s.Record).Append(cluster.Backups)
                .SelectMany(record => new[] { record?.Done, record?.Failed, record?.Checked });
            foreach (var backup in backups.OfType<ClusterBackupReport>())
                backup.AtMs = Moved(backup.AtMs, byMs);
            draft.Put(cluster);
        }
        foreach (var replica in draft.Services.SelectMany(s => draft.ReplicasOf(s.Id).All).ToList())
            draft.Put(Shift(replica, byMs));
        foreach (var node in draft.Nodes.ToList())
            draft.Put(Shift(node, byMs));
        foreach (var service in draft.Services.ToList())
            draft.Put(Shift(service, byMs));
        PreviewChanges.Shift(draft, byMs);
        RegistryTimes.Shift(draft, time => Moved(time, byMs));
        AccessChanges.Shift(draft, time => Moved(time, byMs));
        return null;
    }

    private static Replica Shift(Replica replica, long byMs)
    {
        var next = replica.Copy();
        (next.CreatedMs, next.BegunMs) = (Moved(next.CreatedMs, byMs), Moved(next.BegunMs, byMs));
        next.NotBeforeMs = Moved(next.NotBeforeMs, byMs);
        (next.RunningMs, next.NotReadyMs) = (Moved(next.RunningMs, byMs), Moved(next.NotReadyMs, byMs));
        return next;
    }

    private static Node Shift(Node node, long byMs)
    {
        var next = node.Clone();
        (next.JoinedMs, next.StatusSinceMs) = (Moved(next.JoinedMs, byMs), Moved(next.StatusSinceMs, byMs));
        next.DrainDeadlineMs = Moved(next.DrainDeadlineMs, byMs);
        next.SilentSinceMs = Moved(next.SilentSinceMs, byMs);
        if (next.Absence is { } absence)
            (absence.AwayMs, absence.BackMs) = (Moved(absence.AwayMs, byMs), Moved(absence.BackMs, byMs));
        foreach (var failure in next.StartFailures)
            failure.AtMs = Moved(failure.AtMs, byMs);
        return next;
    }

    // Shifts the times of a service after the leader's clock was changed. The next run of a job is not shifted, because
    // jobs run at a time of day. If a wrong clock has computed it, the reconciler corrects it.
    private static Service Shift(Service service, long byMs)
    {
        var next = service.Clone();
        next.CreatedMs = Moved(next.CreatedMs, byMs);
        if (next.Rollout is { } rollout)
        {
            (rollout.StartedMs, rollout.FinishedMs) = (Moved(rollout.StartedMs, byMs), Moved(rollout.FinishedMs, byMs));
            (rollout.TrafficSinceMs, rollout.ResumedMs) =
                (Moved(rollout.TrafficSinceMs, byMs), Moved(rollout.ResumedMs, byMs));
        }
        foreach (var version in next.History)
            version.ReplacedMs = Moved(version.ReplacedMs, byMs);
        next.Run?.FinishedMs = Moved(next.Run.FinishedMs, byMs);
        next.Sleep?.SinceMs = Moved(next.Sleep.SinceMs, byMs);
        UpdateRecords.Shift(next.UpdateRecord, time => Moved(time, byMs));
        return next;
    }

    // Returns the shifted time. 0 is not shifted, because it means that there is no such time.
    private static long Moved(long timeMs, long byMs) => timeMs == 0 ? 0 : Math.Max(1, timeMs + byMs);
}
