using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Control.Backups;

/// <summary>Makes the scheduled backups of the cluster, and one soon after each change.</summary>
internal sealed class BackupLoop(
    ReplicatedStore store, LeaderProposals proposals, NodeBlobs blobs, Func<DataKey?> key, TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(10);

    private readonly ScheduledBackup _backup = new(blobs, time);
    private readonly ScheduledBackup _latest = new ScheduledBackup(blobs, time) { IsLatest = true };
    private readonly Channel<bool> _turn = Channel.CreateBounded<bool>(1);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            // The loop waits first, because the agents with the images need a moment to connect to a new leader.
            await Task.Delay(s_look, time, cancellation);
            await InTurnAsync(MakeDueAsync, cancellation);
        }
    }

    /// <summary>Makes a regular backup now. The state has its result.</summary>
    public Task SaveAsync(CancellationToken cancellation) => InTurnAsync(MakeAsync, cancellation);

    // A regular backup deletes the latest one, so two backups must not overlap.
    private async Task InTurnAsync(Func<CancellationToken, Task> work, CancellationToken cancellation)
    {
        await _turn.Writer.WriteAsync(true, cancellation);
        try
        {
            await work(cancellation);
        }
        finally
        {
            _turn.Reader.TryRead(out _);
        }
    }

    private async Task MakeDueAsync(CancellationToken cancellation)
    {
        var (state, own, nowMs) = (store.State, key(), time.GetUtcNow().ToUnixTimeMilliseconds());
        if (BackupTimes.IsDue(state, nowMs))
            await MakeAsync(cancellation);
        else if (own is not null && BackupTimes.HasUnsavedChange(state, nowMs))
            await ReportAsync(
                await _latest.MakeAsync(
                    state, state.Cluster!.Backups, own, () => BackupSecrets.Of(state, own), cancellation),
                cancellation);
    }

    private async Task MakeAsync(CancellationToken cancellation)
    {
        var (state, own) = (store.State, key());
        var reports = await _backup.MakeAsync(
            state, state.Cluster!.Backups, own, () => BackupSecrets.Of(state, own), cancellation);
        if (reports[0].Error.Length > 0)
            logger.LogError(
                "the scheduled backup of the cluster failed: {Reason}; trying again in ten minutes", reports[0].Error);
        else
            logger.LogInformation("the cluster is backed up: {Name}", reports[0].Name);
        await ReportAsync(reports, cancellation);
        var (record, now) = (state.Cluster.Backups, time.GetUtcNow());
        if (reports[0].Error.Length > 0 || !BackupTimes.IsCheckDue(record, now.ToUnixTimeMilliseconds()))
            return;
        var check = new StoredCheck(record, now);
        var report = await check.OfClusterAsync(state, BackupSecrets.Of(state, own), reports[0].Name, cancellation);
        await ReportAsync([report], cancellation);
    }

    private Task<ChangeResult> ReportAsync(IEnumerable<ClusterBackupReport> reports, CancellationToken cancellation) =>
        proposals.ProposeAsync(
            [.. reports.Select(report => new Operation { ReportBackup = new() { Backup = report } })], cancellation);
}
