using Microsoft.Extensions.Logging;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Volumes;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Control.Backups;

/// <summary>Makes the scheduled backups of volumes.</summary>
internal sealed class VolumeBackupLoop(LeaderWork work, VolumeBackupRuns runs, ILogger logger)
{
    // The data of all backups passes through the leader. Two stacks at a time keep one from delaying all others.
    private const int ParallelMost = 2;

    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(10), BusyPause = TimeSpan.FromSeconds(1);

    private readonly Lock _reserving = new Lock();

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
            foreach (var round in ListDue().TakeWhile(_ => started.Count < ParallelMost))
                if (TryStart(round, MakeDueAsync, cancellation) is { } saving)
                    started.Add(saving);
        }
    }

    /// <summary>Saves all data that the plan of the cluster covers, and returns when that has ended. The state has the
    /// results.</summary>
    public async Task SaveCoveredAsync(CancellationToken cancellation)
    {
        await CoverAsync(cancellation);
        await SaveAsync(each => each.OfCluster, cancellation);
    }

    /// <summary>Makes new backups by some schedules, and returns when that has ended.</summary>
    public async Task SaveAsync(Func<VolumeSchedule, bool> isWanted, CancellationToken cancellation)
    {
        var sinceMs = NowMs;
        foreach (var schedule in work.Store.State.Cluster!.VolumeSchedules.Where(isWanted))
            while (FindUnsaved(schedule, sinceMs, isWanted) is [_, ..] round)
                await (TryStart(round, SaveAsync, cancellation) ?? Task.Delay(BusyPause, work.Clock, cancellation));
    }

    /// <summary>Begins the backups of those groups of a round that are not being saved. Each group ends by itself.
    /// </summary>
    /// <returns>Null if there are none.</returns>
    private Task? TryStart(
        List<SavedGroup> round, Func<SavedGroup, MomentSeat?, CancellationToken, Task> save,
        CancellationToken cancellation)
    {
        List<(SavedGroup Group, IDisposable? Reservation)> free;
        // Two callers must not get half of a round each.
        lock (_reserving)
            free = [.. round.Select(each => (each, runs.TryReserve(each.Schedules))).Where(x => x.Item2 is not null)];
        var moment = free.Count > 1 ? new StackMoment(free.ConvertAll(each => each.Group), work.Clock) : null;
        async Task RunAsync((SavedGroup Group, IDisposable? Reservation) each, int index)
        {
            using var reservation = each.Reservation;
            using var seat = moment?.Seats[index];
            await (seat?.TakeTurnAsync(cancellation) ?? Task.CompletedTask);
            await save(each.Group, seat, cancellation);
        }

        return free.Count == 0 ? null : Task.WhenAll(free.Select(RunAsync));
    }

    private Task SaveAsync(SavedGroup group, MomentSeat? seat, CancellationToken cancellation) =>
        runs.MakeAndRecordAsync(group.Schedules, cancellation, seat);

    private List<SavedGroup> FindUnsaved(VolumeSchedule earlier, long sinceMs, Func<VolumeSchedule, bool> isWanted)
    {
        var state = work.Store.State;
        return VolumeSchedules.Find(state.Cluster!, earlier.Volume, earlier.Node) is { } schedule
            ? new BackupRounds(state).FindUnsaved(schedule, sinceMs, isWanted) : [];
    }

    private async Task CoverAsync(CancellationToken cancellation)
    {
        var state = work.Store.State;
        if (state.Cluster?.Backups?.Plan is not { Everything: true } || work.Key() is not { } key)
            return;
        if (CoveringSchedules.Changes(state, BackupSecrets.Of(state, key).SealForAll(key), NowMs) is [_, ..] changes)
            await work.Proposals.ProposeAsync(changes, cancellation);
    }

    // A group that is still being saved is still due, and must not take the others of its stack along again.
    private IEnumerable<List<SavedGroup>> ListDue()
    {
        var state = work.Store.State;
        return VolumeSchedules.Due(state.Cluster, NowMs).Any()
            ? new BackupRounds(state).ListDue(NowMs, schedule => runs.IsRunning(schedule) || HasChanged(schedule)) : [];
    }

    private bool HasChanged(VolumeSchedule schedule) =>
        !schedule.Equals(VolumeSchedules.Find(work.Store.State.Cluster!, schedule.Volume, schedule.Node));

    private async Task MakeDueAsync(SavedGroup group, MomentSeat? seat, CancellationToken cancellation)
    {
        var report = await runs.MakeAndRecordAsync(group.Schedules, cancellation, seat);
        var names = string.Join(", ", group.Schedules.Select(VolumeSchedules.NameOf));
        if (report.Error.Length > 0)
            logger.LogError("the scheduled backup of volume {Volume} failed: {Reason}", names, report.Error);
        else
            logger.LogInformation("volume {Volume} is backed up: {Name}", names, report.Name);
        if (report.Bytes == 0)
            return;
        await (seat?.TakeTurnAsync(cancellation) ?? Task.CompletedTask);
        // The reservation keeps a deletion away from the files that are read.
        foreach (var schedule in group.Schedules)
            await CheckAsync(schedule, cancellation);
    }

    private async Task CheckAsync(VolumeSchedule before, CancellationToken cancellation)
    {
        var cluster = work.Store.State.Cluster!;
        if (!BackupTimes.IsCheckDue(before.Record, NowMs)
            || VolumeSchedules.Find(cluster, before.Volume, before.Node)?.Record.Done is not { } made)
            return;
        using var files = new ScheduleFiles(cluster, before, work.Key());
        using var limit = new TimeLimit(TimeSpan.FromMilliseconds(before.TimeoutMs), work.Clock, cancellation);
        var check = new StoredCheck(before.Record, work.Clock.GetUtcNow());
        var report = await check.OfVolumeAsync(files, made.Name, limit);
        await work.Proposals.ProposeAsync([VolumeSchedules.Report(before, report)], cancellation);
    }
}
