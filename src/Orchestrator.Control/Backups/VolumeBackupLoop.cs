using Microsoft.Extensions.Logging;
using Orchestrator.Control.Leading;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Control.Backups;

/// <summary>Makes the scheduled backups of volumes.</summary>
internal sealed class VolumeBackupLoop(LeaderWork work, VolumeBackupRuns runs, ILogger logger)
{
    // The data of all backups passes through the leader. Two at a time keep one slow volume from delaying all others.
    private const int ParallelMost = 2;

    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(10), BusyPause = TimeSpan.FromSeconds(1);

    private long NowMs => work.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task RunAsync(CancellationToken cancellation)
    {
        var started = new List<Task>();
        while (true)
        {
            // The loop waits first, because agents need a moment to connect to a new leader.
            await await Task.WhenAny([Task.Delay(s_look, work.Clock, cancellation), .. started]);
            started.RemoveAll(task => task.IsCompletedSuccessfully);
            await CoverAsync(cancellation);
            foreach (var group in ListDue().TakeWhile(_ => started.Count < ParallelMost))
                if (runs.TryReserve(group) is { } reservation)
                    started.Add(MakeDueAsync(group, reservation, cancellation));
        }
    }

    /// <summary>Saves all data that the plan of the cluster covers, and returns when that has ended. The state has the
    /// results.</summary>
    public async Task SaveCoveredAsync(CancellationToken cancellation)
    {
        var sinceMs = NowMs;
        await CoverAsync(cancellation);
        foreach (var schedule in work.Store.State.Cluster!.VolumeSchedules.Where(each => each.OfCluster))
            while (FindUnsaved(schedule, sinceMs) is { } group && !await TrySaveAsync(group, cancellation))
                await Task.Delay(BusyPause, work.Clock, cancellation);
    }

    private async Task<bool> TrySaveAsync(List<VolumeSchedule> group, CancellationToken cancellation)
    {
        using var reservation = runs.TryReserve(group);
        if (reservation is not null)
            await runs.MakeAndRecordAsync(group, cancellation);
        return reservation is not null;
    }

    /// <summary>Returns the group of a schedule, unless the loop or another member has just saved it.</summary>
    private List<VolumeSchedule>? FindUnsaved(VolumeSchedule earlier, long sinceMs)
    {
        var state = work.Store.State;
        if (VolumeSchedules.Find(state.Cluster!, earlier.Volume, earlier.Node) is not { } schedule
            || Math.Max(schedule.Record.Done?.AtMs ?? 0, schedule.Record.Failed?.AtMs ?? 0) >= sinceMs)
            return null;
        var saved = new SavedData(state);
        return saved.Rests(schedule) ? null : saved.GroupOf(schedule);
    }

    private async Task CoverAsync(CancellationToken cancellation)
    {
        var state = work.Store.State;
        if (state.Cluster?.Backups?.Plan is not { Everything: true } || work.Key() is not { } key)
            return;
        if (CoveringSchedules.Changes(state, BackupSecrets.Of(state, key).SealForAll(key), NowMs) is [_, ..] changes)
            await work.Proposals.ProposeAsync(changes, cancellation);
    }

    private IEnumerable<List<VolumeSchedule>> ListDue()
    {
        var state = work.Store.State;
        if (VolumeSchedules.Due(state.Cluster, NowMs).ToList() is not [_, ..] due)
            return [];
        var saved = new SavedData(state);
        // Each attempt with --stop is an outage, so the failure of such a group waits for its next regular time.
        return due.Where(schedule => !saved.Rests(schedule)).Select(saved.GroupOf).Where(group => group.TrueForAll(
            each => !each.Stop || each.Record.Failed is null || VolumeSchedules.NextMs(each) <= NowMs));
    }

    private async Task MakeDueAsync(List<VolumeSchedule> group, IDisposable reservation, CancellationToken cancellation)
    {
        using (reservation)
        {
            var report = await runs.MakeAndRecordAsync(group, cancellation);
            var names = string.Join(", ", group.Select(VolumeSchedules.NameOf));
            if (report.Error.Length > 0)
                logger.LogError("the scheduled backup of volume {Volume} failed: {Reason}", names, report.Error);
            else
                logger.LogInformation("volume {Volume} is backed up: {Name}", names, report.Name);
            // The reservation keeps a deletion away from the files that are read.
            foreach (var schedule in group.Where(_ => report.Bytes > 0))
                await CheckAsync(schedule, cancellation);
        }
    }

    private async Task CheckAsync(VolumeSchedule before, CancellationToken cancellation)
    {
        var cluster = work.Store.State.Cluster!;
        if (FormatLevel.Of(cluster) < FormatLevel.Fifth || !BackupTimes.IsCheckDue(before.Record, NowMs)
            || VolumeSchedules.Find(cluster, before.Volume, before.Node)?.Record.Done is not { } made)
            return;
        using var files = new ScheduleFiles(cluster, before, work.Key());
        using var limit = new TimeLimit(TimeSpan.FromMilliseconds(before.TimeoutMs), work.Clock, cancellation);
        var check = new StoredCheck(before.Record, work.Clock.GetUtcNow());
        var report = await check.OfVolumeAsync(files, made.Name, limit);
        await work.Proposals.ProposeAsync([VolumeSchedules.Report(before, report)], cancellation);
    }
}
