using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Control.Backups;

/// <summary>Makes the scheduled backups of volumes, and those for which users ask.</summary>
internal sealed class VolumeBackupLoop(
    ReplicatedStore store, LeaderProposals proposals, AgentStreams streams, VolumeSnapshots snapshots,
    SleepSignals sleep, Func<DataKey?> key, TimeProvider time, ILogger logger, CancellationToken lost)
{
    // The data of all backups passes through the leader. Two at a time keep one slow volume from delaying all others.
    private const int ParallelMost = 2;

    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, bool> _running = new(StringComparer.Ordinal);

    public async Task RunAsync(CancellationToken cancellation)
    {
        var started = new List<Task>();
        while (true)
        {
            // The loop waits first, because agents need a moment to connect to a new leader.
            await await Task.WhenAny([Task.Delay(s_look, time, cancellation), .. started]);
            started.RemoveAll(task => task.IsCompletedSuccessfully);
            var due = VolumeSchedules.Due(store.State.Cluster, time.GetUtcNow().ToUnixTimeMilliseconds());
            foreach (var schedule in due.Where(_ => started.Count < ParallelMost))
                if (TryReserve(schedule) is { } reservation)
                    started.Add(MakeDueAsync(schedule, reservation, cancellation));
        }
    }

    /// <summary>Keeps other backups of the volume from starting until the result is disposed.</summary>
    /// <exception cref="RpcException">A backup of the volume is running.</exception>
    public IDisposable Reserve(VolumeSchedule schedule) => TryReserve(schedule) ?? throw Refusals.Precondition(
        $"a backup of volume {VolumeSchedules.NameOf(schedule)} is running; try again when it has ended");

    /// <summary>Makes a backup, and records its result in the state.</summary>
    public async Task<ClusterBackupReport> MakeAndRecordAsync(VolumeSchedule schedule, CancellationToken cancellation)
    {
        var reports = await MakeAsync(schedule, isFirst: false, cancellation);
        var name = new VolumeScheduleName { Volume = schedule.Volume, Node = schedule.Node };
        await proposals.ProposeAsync(
            [.. reports.Select(r => new Operation { ReportVolumeBackup = new() { Schedule = name, Backup = r } })],
                lost);
        if (schedule is { Doubtful: true, Incremental: true } && reports[0].Error.Length == 0)
            await proposals.ProposeAsync([VolumeSchedules.SetDoubt(schedule, isDoubtful: false)], lost);
        return reports[^1];
    }

    /// <returns>The reports, as <see cref="BackupReports.Of"/> describes them.</returns>
    public async Task<IReadOnlyList<ClusterBackupReport>> MakeAsync(
        VolumeSchedule schedule, bool isFirst, CancellationToken cancellation)
    {
        var (state, now) = (store.State, time.GetUtcNow());
        var report = new ClusterBackupReport { AtMs = now.ToUnixTimeMilliseconds(), Server = Environment.MachineName };
        // The report of a failure names the last attempt that was stored, so that the next backup deletes it.
        report.Name = schedule.Record.Failed?.Name ?? "";
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lost);
        try
        {
            using var awake = BackupCommands.FindSleeper(state, schedule) is { } sleeper
                ? await sleep.KeepAwakeAsync(sleeper, stop.Token) : null;
            var backup = new VolumeBackup(
                state.Cluster!, schedule, BackupSecrets.Of(schedule, key()), snapshots,
                BackupCommands.For(store.State, schedule, streams), now);
            return BackupReports.Of(report, await backup.MakeAsync(report, isFirst, stop.Token, lost));
        }
        catch (Exception e) when (!stop.IsCancellationRequested && e is not NotLeaderException)
        {
            // Every failure becomes a report, because an exception would restart all tasks of the leader.
            report.Error = e is RpcException refusal ? refusal.Status.Detail : e.Message;
            // The pause before the next attempt begins now, even if this one has taken hours.
            report.AtMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            return [report];
        }
    }

    private async Task MakeDueAsync(VolumeSchedule schedule, IDisposable reservation, CancellationToken cancellation)
    {
        using (reservation)
        {
            var (report, name) = (await MakeAndRecordAsync(schedule, cancellation), VolumeSchedules.NameOf(schedule));
            if (report.Error.Length > 0)
                logger.LogError("the scheduled backup of volume {Volume} failed: {Reason}", name, report.Error);
            else
                logger.LogInformation("volume {Volume} is backed up: {Name}", name, report.Name);
        }
    }

    private Reservation? TryReserve(VolumeSchedule schedule) =>
        VolumeSchedules.NameOf(schedule) is var name && _running.TryAdd(name, true) ? new(_running, name) : null;

    private sealed class Reservation(ConcurrentDictionary<string, bool> running, string name) : IDisposable
    {
        public void Dispose() => running.TryRemove(name, out _);
    }
}
