using Grpc.Core;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>Reads a part of a schedule's stored data back, so that damage shows before a restore needs it.</summary>
/// <param name="record">The schedule as it was before the backup that has just been made.</param>
internal sealed class StoredCheck(BackupRecord record, DateTimeOffset now)
{
    private readonly ClusterBackupReport _report = new ClusterBackupReport
    {
        IsCheck = true, AtMs = now.ToUnixTimeMilliseconds(), Server = Environment.MachineName,
    };

    /// <param name="made">The name of the new backup.</param>
    public Task<ClusterBackupReport> OfVolumeAsync(ScheduleFiles files, string made, TimeLimit limit) =>
        ReportAsync(() => limit.RunAsync("the check", stop => ReadVolumeAsync(files, made, stop)));

    /// <summary>Reads a backup of the cluster, and one blob of its registry.</summary>
    public Task<ClusterBackupReport> OfClusterAsync(
        ClusterState state, BackupSecrets secrets, string made, CancellationToken cancellation) =>
        ReportAsync(() => ReadClusterAsync(state, secrets, made, cancellation));

    private async Task ReadVolumeAsync(ScheduleFiles files, string made, CancellationToken cancellation)
    {
        var names = await files.ListAsync(now, cancellation);
        _report.Name = files.Schedule.Incremental ? made : Choose(names, made);
        if (BackupNames.IsIncremental(_report.Name))
        {
            var percent = BackupTimes.CheckedPercent(record, _report.AtMs);
            await files.Incremental(_report.Name).CheckPartAsync(percent, cancellation);
            return;
        }
        using var backup = await files.OpenAsync(_report.Name, cancellation);
        await backup.VerifyAsync(_ => Task.CompletedTask, cancellation);
    }

    private async Task ReadClusterAsync(
        ClusterState state, BackupSecrets secrets, string made, CancellationToken cancellation)
    {
        using var place = BackupPlaces.Open(record.Plan, secrets);
        Task<IReadOnlyList<string>> ListAsync(string start) =>
            PlaceCalls.RunAsync(record.Plan.Place, stop => place.ListAsync(start, stop), cancellation);
        var name = _report.Name = Choose(await ListAsync(BackupNames.OfCluster.Start), made);
        await using var file = await PlaceCalls.RunAsync(name, stop => place.ReadAsync(name, stop), cancellation);
        await PlaceCalls.RunAsync(name, _ => Task.FromResult(BackupFile.Read(file, secrets.Password)), cancellation);
        var names = new ContentNames(state.Cluster!, secrets.Password);
        var blobs = RegistryData.All(state).SelectMany(RegistryData.BlobsOf).Select(blob => names.Of(blob.Digest));
        if (record.Plan.Everything && blobs.Intersect(await ListAsync(names.OwnStart)).ToList() is [_, ..] stored)
            await ReadBlobAsync(place, stored[Random.Shared.Next(stored.Count)], secrets.Password, cancellation);
    }

    // A damaged file is read again while it exists. Otherwise the previous backup is read, because it has had time to
    // go bad and has the present password.
    private string Choose(IReadOnlyList<string> names, string made) =>
        new[] { record.Checked is { Error.Length: > 0 } failed ? failed.Name : "", record.Done?.Name ?? "" }
            .FirstOrDefault(names.Contains, made);

    private static async Task ReadBlobAsync(
        IBackupPlace place, string name, string password, CancellationToken cancellation)
    {
        try
        {
            using var file = await OpenedBackup.OpenAsync(place, name, password, cancellation);
            await file.ReadAsync(cancellation).CountAsync(cancellation);
        }
        catch (RpcException e) when (e.Status.DebugException is InvalidDataException)
        {
            // The nodes still have the blob, and the next backup stores one that is missing.
            await place.DeleteAsync(name, cancellation);
            throw;
        }
    }

    private async Task<ClusterBackupReport> ReportAsync(Func<Task> read)
    {
        try
        {
            await read();
        }
        catch (Exception e)
            when (e is RpcException or TimeoutException or NotSupportedException || BackupPlaces.IsFailure(e))
        {
            _report.Error = e is RpcException refusal ? refusal.Status.Detail : e.Message;
        }
        return _report;
    }
}
