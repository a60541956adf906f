using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>
/// Makes one backup in the directory or bucket of the schedule, and deletes the oldest backups there.
/// </summary>
internal sealed class ScheduledBackup(NodeBlobs blobs, TimeProvider time)
{
    private static readonly TimeSpan s_longest = TimeSpan.FromMinutes(30), WithContent = TimeSpan.FromHours(6);

    private Task _storing = Task.CompletedTask;

    public Func<BackupPlan, BackupSecrets, IBackupPlace> OpenPlace { private get; init; } = BackupPlaces.Open;

    /// <summary>True for the backup after a change, of which only the newest one stays.</summary>
    public bool IsLatest { get; init; }

    private BackupNames Names => IsLatest ? BackupNames.OfLatest : BackupNames.OfCluster;

    /// <returns>The reports, as <see cref="BackupReports.Of"/> describes them.</returns>
    public async Task<IReadOnlyList<ClusterBackupReport>> MakeAsync(
        ClusterState state, BackupRecord record, DataKey? key, Func<BackupSecrets> secrets,
        CancellationToken cancellation)
    {
        var (plan, now) = (record.Plan, time.GetUtcNow());
        var report = new ClusterBackupReport { AtMs = now.ToUnixTimeMilliseconds(), Server = Environment.MachineName };
        report.IsLatest = IsLatest;
        report.StateDigest = RecoveryDigest.Of(state);
        using var limit = new TimeLimit(PlaceCalls.FirstAnswer, time, cancellation);
        try
        {
            if (!_storing.IsCompleted)
                throw new IOException("it has not answered since an earlier backup");
            report.AuthorityStep = state.Cluster!.AuthorityStep;
            report.Name = Names.Of(BackupNames.IdOf(state.Cluster!), now);
            // A network file system that does not answer blocks the thread that uses it, and this cannot be cancelled.
            // So the backup runs on another thread, and the leader stops waiting for it after the time limit.
            var storing = Task.Run(() => StoreAsync(record, state, key, secrets(), now, limit), limit.Token);
            _storing = storing;
            (report.Bytes, report.HasContent, var problem) = await storing.WaitAsync(limit.Token);
            // The next regular backup reports what has left this one good.
            return BackupReports.Of(report, IsLatest ? null : problem);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            report.Error = $"{plan.Place} did not accept the backup within {limit}";
        }
        catch (Exception e) when (BackupPlaces.IsFailure(e))
        {
            report.Error = $"{plan.Place}: {e.Message}";
        }
        return [report];
    }

    private async Task<(long Bytes, bool HasContent, string? Problem)> StoreAsync(
        BackupRecord record, ClusterState state, DataKey? key, BackupSecrets secrets, DateTimeOffset now,
        TimeLimit limit)
    {
        var (id, plan, stop) = (BackupNames.IdOf(state.Cluster!), record.Plan, limit.Token);
        using var place = OpenPlace(plan, secrets);
        var missing = PlaceCheck.BeforeBackup(record, await place.ListAsync(BackupNames.OfCluster.Start, stop));
        stop.ThrowIfCancellationRequested();
        limit.Restart(plan.Everything ? WithContent : s_longest);
        ReadOnlyMemory<byte>[] file = [Write(state, key, secrets.Password, now)];
        // The images come first, so that the newest backup never waits for them.
        var content = new ContentBackup(state, place, secrets.Password, blobs.ReadAsync);
        var lack = plan.Everything ? await content.StoreAsync(stop) : null;
        var (name, hasContent) = (Names.Of(id, now), plan.Everything && lack is null);
        var bytes = await place.PutAsync(name, file.ToAsyncEnumerable(), () => file[0].Length, stop);
        try
        {
            var latest = await place.ListAsync(BackupNames.OfLatest.Start, stop);
            await place.DeleteAllAsync(BackupNames.OfLatest.All(latest, now)
                .Where(old => old != name && BackupNames.OfLatest.IsOf(old, id)), stop);
            if (IsLatest)
                return (bytes, hasContent, null);
            await place.PruneAsync(BackupNames.OfCluster, id, plan, now, stop);
            await content.PruneAsync(plan.Everything, now, stop);
            return (bytes, hasContent, lack ?? missing);
        }
        catch (Exception e) when (BackupPlaces.IsFailure(e))
        {
            return (bytes, hasContent, lack ?? $"old backups cannot be deleted: {e.Message}");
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
