using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>
/// Makes one backup in the directory or bucket of the schedule, and deletes the oldest backups there.
/// </summary>
internal sealed class ScheduledBackup(ReplicatedStore store, TimeProvider time)
{
    private static readonly TimeSpan s_longest = TimeSpan.FromMinutes(30);

    private Task _storing = Task.CompletedTask;

    /// <returns>The reports, as <see cref="BackupReports.Of"/> describes them.</returns>
    public async Task<IReadOnlyList<ClusterBackupReport>> MakeAsync(
        BackupRecord record, DataKey? key, Func<BackupSecrets> secrets, CancellationToken cancellation)
    {
        var (plan, now) = (record.Plan, time.GetUtcNow());
        var report = new ClusterBackupReport { AtMs = now.ToUnixTimeMilliseconds(), Server = Environment.MachineName };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_longest);
        try
        {
            if (!_storing.IsCompleted)
                throw new IOException("it has not answered since an earlier backup");
            var (state, stop) = (store.State, limit.Token);
            report.AuthorityStep = state.Cluster!.AuthorityStep;
            report.Name = BackupNames.OfCluster.Of(BackupNames.IdOf(state.Cluster!), now);
            // A network file system that does not answer blocks the thread that uses it, and this cannot be cancelled.
            // So the backup runs on another thread, and the leader stops waiting for it after the time limit.
            var storing = Task.Run(() => StoreAsync(record, state, key, secrets, now, stop), stop);
            _storing = storing;
            (report.Bytes, var problem) = await storing.WaitAsync(stop);
            return BackupReports.Of(report, problem);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            report.Error = $"{plan.Place} did not accept the backup within {s_longest.TotalMinutes:0} minutes";
        }
        catch (Exception e) when (BackupPlaces.IsFailure(e))
        {
            report.Error = $"{plan.Place}: {e.Message}";
        }
        return [report];
    }

    private static async Task<(long Bytes, string? Problem)> StoreAsync(
        BackupRecord record, ClusterState state, DataKey? key, Func<BackupSecrets> secrets, DateTimeOffset now,
        CancellationToken cancellation)
    {
        var (id, known) = (BackupNames.IdOf(state.Cluster!), secrets());
        using var place = BackupPlaces.Open(record.Plan, known);
        var missing = PlaceCheck.BeforeBackup(record, await place.ListAsync(BackupNames.OfCluster.Start, cancellation));
        ReadOnlyMemory<byte>[] content = [Write(state, key, known.Password, now)];
        var bytes = await place.PutAsync(
            BackupNames.OfCluster.Of(id, now), content.ToAsyncEnumerable(), () => content[0].Length, cancellation);
        try
        {
            await place.PruneAsync(BackupNames.OfCluster, id, record.Plan.Keep, now, cancellation);
            return (bytes, missing);
        }
        catch (Exception e) when (BackupPlaces.IsFailure(e))
        {
            return (bytes, $"old backups cannot be deleted: {e.Message}");
        }
    }

    // The backup is written to memory first. It is compressed, so it is much smaller than the state, which is in memory
    // anyway.
    private static byte[] Write(ClusterState state, DataKey? key, string password, DateTimeOffset now)
    {
        if (password.Length == 0)
            throw new InvalidDataException("the password of the backups is missing; schedule them again");
        using var content = new MemoryStream();
        var dataKey = state.Cluster is { LockedKey.IsEmpty: false } ? null : key?.ToBytes();
        BackupFile.Write(content, state, dataKey, password, now);
        return content.ToArray();
    }
}
