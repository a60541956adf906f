using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>Makes one backup of a volume, with its commands, and then deletes the oldest backups.</summary>
internal sealed class VolumeBackup(
    Cluster cluster, VolumeSchedule schedule, BackupSecrets secrets, VolumeSnapshots snapshots,
    BackupCommands? commands, DateTimeOffset now)
{
    private static readonly TimeSpan s_afterPatience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_cleanPatience = TimeSpan.FromMinutes(2);

    private readonly BackupNames _names = BackupNames.OfVolume(schedule, cluster);
    private readonly BackupPlan _plan = schedule.Record.Plan;
    private readonly TaskCompletionSource _copied = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasBegun;
    private volatile string? _missing;
    private long _volumeBytes;

    private string Name => _names.Of(BackupNames.IdOf(cluster), now);

    /// <summary>Makes the backup. If its command of --after fails, it replaces the last such backup and deletes no
    /// other one. So failed attempts neither displace the history nor fill the place.</summary>
    /// <param name="report">Gets the name and the size when the backup is stored.</param>
    /// <param name="isFirst">True if a failure refuses the schedule, so that no file must remain.</param>
    /// <param name="cancellation">Ends the backup, but not the command after it.</param>
    /// <param name="lost">Ends everything, because this server no longer leads.</param>
    /// <returns>A problem that leaves the backup good, or null.</returns>
    /// <exception cref="RpcException">The backup has failed.</exception>
    public async Task<string?> MakeAsync(
        ClusterBackupReport report, bool isFirst, CancellationToken cancellation, CancellationToken lost)
    {
        var patience = TimeSpan.FromMilliseconds(schedule.TimeoutMs);
        var storing = WithinAsync(patience, "the backup", StoreAsync, cancellation);
        await Task.WhenAny(storing, _copied.Task);
        // The second command also runs after a failure, because it may have to release a lock of the first one.
        var after = WithinAsync(s_afterPatience, "the command of --after", AfterAsync, lost);
        await ((Task)after).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (schedule.Incremental)
            await CleanAfterFailureAsync(storing, cancellation);
        report.Bytes = await WithBothFailuresAsync(storing, after);
        report.Name = Name;
        var attempt = isFirst && !after.IsCompletedSuccessfully ? Name : schedule.Record.Failed?.Name ?? "";
        var problem = await TryPruneAsync(attempt, after.IsCompletedSuccessfully, cancellation);
        await after;
        return problem ?? _missing;
    }

    private static async Task<long> WithBothFailuresAsync(Task<long> storing, Task after)
    {
        try
        {
            return await storing;
        }
        catch (RpcException first) when (after.Exception?.InnerException is RpcException second)
        {
            throw new RpcException(new Status(first.StatusCode, $"{first.Status.Detail}; {second.Status.Detail}"));
        }
    }

    // The data of failed attempts would fill the place. If it stays now, it goes with the next old backup.
    private async Task CleanAfterFailureAsync(Task storing, CancellationToken cancellation)
    {
        await storing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (storing.IsCompletedSuccessfully || !_hasBegun)
            return;
        Task cleaning = WithinAsync(s_cleanPatience, "the deletion", async stop =>
        {
            using var place = BackupPlaces.Open(_plan, secrets);
            await new IncrementalBackup(place, _plan, secrets, Name).DeleteUnusedAsync(stop);
            return 0;
        }, cancellation);
        await cleaning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<string?> TryPruneAsync(string attempt, bool isGood, CancellationToken cancellation)
    {
        try
        {
            await WithinAsync(s_afterPatience, "the deletion", stop => PruneAsync(attempt, isGood, stop), cancellation);
            return null;
        }
        catch (RpcException e)
        {
            return $"old backups cannot be deleted: {e.Status.Detail}";
        }
    }

    // A network file system that does not answer blocks the thread that uses it, and this cannot be cancelled. So the
    // work runs on another thread, and the leader stops waiting for it after the time limit.
    private async Task<long> WithinAsync(
        TimeSpan patience, string what, Func<CancellationToken, Task<long>> work, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(patience);
        var stop = limit.Token;
        try
        {
            return await Task.Run(() => work(stop), stop).WaitAsync(stop);
        }
        catch (Exception) when (stop.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw Refusals.Precondition($"{what} did not end within {patience.TotalSeconds:0} s");
        }
        catch (Exception e) when (BackupPlaces.IsFailure(e))
        {
            throw Refusals.Precondition($"{_plan.Place}: {e.Message}");
        }
    }

    private async Task<long> StoreAsync(CancellationToken cancellation)
    {
        using var place = BackupPlaces.Open(_plan, secrets);
        // The place is tried first, so that a failed one does not cause a dump or a stop at each new attempt.
        var stored = await place.ListAsync(_names.Start, cancellation);
        _missing = PlaceCheck.BeforeBackup(schedule.Record, stored);
        var incremental = !schedule.Incremental ? null
            : new IncrementalBackup(place, _plan, secrets, Name) { IsDoubtful = schedule.Doubtful };
        if (incremental is not null)
            await incremental.PrepareAsync(stored, cancellation);
        cancellation.ThrowIfCancellationRequested();
        _hasBegun = true;
        if (commands is not null)
            await commands.RunAsync("--before", schedule.Before, cancellation);
        if (incremental is not null)
            return await incremental.PutAsync(TarAsync(cancellation), cancellation);
        var head = new BackupHead
        {
            ClusterId = cluster.Id, CreatedMs = now.ToUnixTimeMilliseconds(), Volume = schedule.Volume,
        };
        var content = VolumeBackupFile.WriteAsync(head, secrets.Password, TarAsync(cancellation), cancellation);
        return await place.PutAsync(Name, content, () => _volumeBytes, cancellation);
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> TarAsync(
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var request = new SnapshotVolumeRequest { Name = schedule.Volume, Node = schedule.Node, Stop = schedule.Stop };
        VolumeSum? sum = null;
        Action? copied = schedule.After.Count > 0 ? () => _copied.TrySetResult() : null;
        await foreach (var data in snapshots.ReadAsync(request, copied, cancellation))
        {
            hash.AppendData(data.Tar.Span);
            sum = data.Sum ?? sum;
            _volumeBytes = Math.Max(_volumeBytes, data.SizeBytes);
            yield return data.Tar.Memory;
        }
        if (sum?.Sha256 != Convert.ToHexStringLower(hash.GetHashAndReset()))
            throw Refusals.Precondition("the node of the volume did not send all of its files");
    }

    private async Task<long> AfterAsync(CancellationToken cancellation)
    {
        if (commands is not null && _hasBegun)
            await commands.RunAsync("--after", schedule.After, cancellation);
        return 0;
    }

    private async Task<long> PruneAsync(string attempt, bool isGood, CancellationToken cancellation)
    {
        await new VolumeRetention(cluster, schedule, secrets, now).PruneAsync(attempt, isGood, cancellation);
        return 0;
    }
}
