using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Control.Backups;

/// <summary>Makes the scheduled backups of the cluster.</summary>
internal sealed class BackupLoop(
    ReplicatedStore store, LeaderProposals proposals, Func<DataKey?> key, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(10);

    private readonly ScheduledBackup _backup = new(store, time);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            if (BackupTimes.NextMs(store.State.Cluster?.Backups) is { } dueMs && dueMs <= nowMs)
                await MakeAsync(cancellation);
            await Task.Delay(s_look, time, cancellation);
        }
    }

    private async Task MakeAsync(CancellationToken cancellation)
    {
        var (state, own) = (store.State, key());
        var reports = await _backup.MakeAsync(
            state.Cluster!.Backups, own, () => BackupSecrets.Of(state, own), cancellation);
        if (reports[0].Error.Length > 0)
            logger.LogError(
                "the scheduled backup of the cluster failed: {Reason}; trying again in ten minutes", reports[0].Error);
        else
            logger.LogInformation("the cluster is backed up: {Name}", reports[0].Name);
        await proposals.ProposeAsync(
            [.. reports.Select(report => new Operation { ReportBackup = new() { Backup = report } })], cancellation);
    }
}
