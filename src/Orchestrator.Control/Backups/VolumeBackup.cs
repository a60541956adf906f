using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>The steps of one backup of one volume. <see cref="GroupBackup"/> calls them in their order.</summary>
internal sealed class VolumeBackup(Cluster cluster, VolumeSchedule schedule, BackupSecrets secrets, DateTimeOffset now)
    : IDisposable
{
    private const string WayToRoom =
        "; make room there, or schedule the backups again with a lower --keep, which first deletes the oldest ones";

    private readonly BackupNames _names = BackupNames.OfVolume(schedule, cluster);
    private readonly BackupPlan _plan = schedule.Record.Plan;
    private readonly TaskCompletionSource _unlocked =
        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    private IBackupPlace? _place;
    private SnapshotWriter? _writer;
    private volatile bool _hasBegun, _isPrepared, _isPlaceFull;
    private long _volumeBytes;

    public VolumeSchedule Schedule => schedule;

    public string Name => _names.Of(BackupNames.IdOf(cluster), At);

    /// <summary>The time that the files show. With a seat, it is final only when they are read.</summary>
    public DateTimeOffset At => Seat?.At ?? now;

    public MomentSeat? Seat { private get; init; }

    /// <summary>True if a failure refuses the schedule, so that no file must remain.</summary>
    public bool IsFirst { get; init; }

    /// <summary>The other volumes that must keep the same moments.</summary>
    public IReadOnlyList<VolumeSchedule> Peers { private get; init; } = [];

    /// <inheritdoc cref="VolumeRetention.Kept"/>
    public IReadOnlyCollection<string> Kept { private get; init; } = [];

    /// <summary>Runs a command in a replica, given its flag and its words.</summary>
    public Func<string, IReadOnlyList<string>, CancellationToken, Task>? RunCommand { private get; init; }

    /// <summary>Reads the files that are not known from the running volume, as <see cref="VolumeAhead"/> does.
    /// </summary>
    public Func<KnownKeys, CancellationToken, IAsyncEnumerable<VolumeData>>? ReadAhead { private get; init; }

    public Func<BackupPlan, BackupSecrets, IBackupPlace> OpenPlace { private get; init; } = BackupPlaces.Open;

    /// <summary>The size of the stored data, or 0 until it is complete.</summary>
    public long Bytes { get; private set; }

    /// <summary>The room that the files take on their node.</summary>
    public long NeededBytes { get; private set; }

    /// <summary>A problem that leaves the backup good.</summary>
    public string? Problem { get; set; }

    /// <summary>The files that the node may leave out, once the backup is prepared.</summary>
    public KnownKeys? Known => _writer?.Known;

    private IBackupPlace Place => _place ??= OpenPlace(_plan, secrets);

    private IncrementalBackup Incremental => new IncrementalBackup(Place, _plan, secrets, Name)
    {
        IsDoubtful = schedule.Doubtful, IsOnlyServer = cluster.Servers.Count == 1,
    };

    /// <summary>Tries the place first, so that a failed one does not cause a dump or a stop at each new attempt.
    /// An incremental backup then stores the unknown files, so that the node must copy only those that change again.
    /// </summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        var stored = await PlaceCalls.RunAsync(_plan.Place, LookAsync, cancellation, PlaceCalls.FirstAnswer);
        if (schedule.Incremental)
            await AtPlaceAsync(async () => _writer = await Incremental.PrepareAsync(stored, cancellation));
        _isPrepared = true;
        if (_writer is { } writer && ReadAhead is { } read)
            await AtPlaceAsync(() => writer.StoreAheadAsync(read(writer.Known, cancellation), cancellation));
    }

    public Task BeforeAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        _hasBegun = true;
        return RunCommand?.Invoke("--before", schedule.Before, cancellation) ?? Task.CompletedTask;
    }

    /// <param name="together">The names of the other backups of this moment.</param>
    public Task StoreAsync(
        IAsyncEnumerable<VolumeData> data, IEnumerable<string> together, CancellationToken cancellation)
    {
        var pieces = ReadTarAsync(data, cancellation);
        if (_writer is { } writer)
            return AtPlaceAsync(async () => Bytes = await Incremental.PutAsync(writer, pieces, cancellation, together));
        var tar = pieces.Select(piece => piece.Tar.Memory);
        var head = new BackupHead
        {
            ClusterId = cluster.Id, CreatedMs = At.ToUnixTimeMilliseconds(), Volume = schedule.Volume,
            Together = { together },
        };
        return AtPlaceAsync(async () => Bytes = await (schedule.Incremental
            ? Incremental.PutAsync(tar, cancellation, head.Together)
            : Place.PutAsync(
                Name, VolumeBackupFile.WriteAsync(head, secrets.Password, cluster.FormatLevel, tar, cancellation),
                () => _volumeBytes, cancellation)));
    }

    /// <summary>Releases the repository, whether the backup was stored or not.</summary>
    public async Task UnlockAsync()
    {
        if (_writer is { } writer)
            await writer.DisposeAsync();
        _writer = null;
        _unlocked.TrySetResult();
    }

    /// <summary>Also runs after a failure, because it may have to release a lock of the first command.</summary>
    public Task AfterAsync(CancellationToken cancellation) =>
        _hasBegun && RunCommand is { } run ? run("--after", schedule.After, cancellation) : Task.CompletedTask;

    /// <summary>Deletes the file of a failed attempt. The data of an incremental one stays for the next attempt, unless
    /// the place is full.</summary>
    public Task UndoAsync(CancellationToken cancellation) => AtPlaceAsync(async () =>
    {
        // Two backups within a second have the same name.
        if (Bytes > 0 && Name != schedule.Record.Done?.Name)
            await Place.DeleteAsync(Name, cancellation);
        if (!schedule.Incremental || !(_isPrepared || _isPlaceFull))
            return;
        // After a timeout, the attempt may still be ending.
        await _unlocked.Task.WaitAsync(cancellation);
        if (_isPlaceFull)
            await Incremental.DeleteUnusedAsync(cancellation);
    });

    /// <summary>Deletes the oldest backups. One whose command of --after has failed replaces the last such backup, and
    /// deletes no other one. So failed attempts neither displace the history nor fill the place.</summary>
    public Task PruneAsync(bool isGood, CancellationToken cancellation)
    {
        var attempt = IsFirst && !isGood ? Name : schedule.Record.Failed?.Name ?? "";
        var retention = new VolumeRetention(cluster, schedule, secrets, At) { Peers = Peers, Kept = Kept };
        return AtPlaceAsync(() => retention.PruneAsync(Place, attempt, isGood, cancellation));
    }

    public void Dispose() => _place?.Dispose();

    private async Task<IReadOnlyList<string>> LookAsync(CancellationToken cancellation)
    {
        var stored = await Place.ListAsync(_names.Start, cancellation);
        Problem = PlaceCheck.BeforeBackup(schedule.Record, stored);
        return stored;
    }

    private async Task AtPlaceAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e) when (BackupPlaces.IsFailure(e))
        {
            var isFull = BackupPlaces.IsFull(e.Message);
            _isPlaceFull |= isFull;
            throw Refusals.Precondition($"{_plan.Place}: {e.Message}{(isFull ? WayToRoom : "")}");
        }
    }

    private async IAsyncEnumerable<VolumeData> ReadTarAsync(
        IAsyncEnumerable<VolumeData> source, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        VolumeSum? sum = null;
        await foreach (var data in source.WithCancellation(cancellation))
        {
            hash.AppendData(data.Tar.Span);
            sum = data.Sum ?? sum;
            _volumeBytes = Math.Max(_volumeBytes, data.SizeBytes);
            NeededBytes = Math.Max(NeededBytes, data.NeededBytes);
            yield return data;
        }
        if (sum?.Sha256 != Convert.ToHexStringLower(hash.GetHashAndReset()))
            throw Refusals.Precondition("the node of the volume did not send all of its files");
    }
}
