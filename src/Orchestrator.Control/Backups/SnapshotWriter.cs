using Orchestrator.Control.Volumes;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>Writes one snapshot of restic. It holds a lock in the repository until it is disposed.</summary>
/// <param name="stored">The data blobs that the repository had when it was locked.</param>
/// <param name="previous">The files that the new tar may take from earlier backups and attempts.</param>
internal sealed class SnapshotWriter(
    ResticRepository repository, HeldResticLock held, HashSet<BlobId> stored, FileCatalog previous) : IAsyncDisposable
{
    public const string TarName = "volume.tar", Folder = "snapshots";

    private static readonly TimeSpan SavePeriod = TimeSpan.FromMinutes(1), LastSaveTimeout = TimeSpan.FromSeconds(20);

    private readonly ResticBlobs _blobs = new ResticBlobs(repository, stored);
    private readonly BackupProgress _progress = new BackupProgress(repository);
    private FileCatalog _previous = previous;

    /// <summary>The packs in which the stored blobs are.</summary>
    public IReadOnlyCollection<BlobId> Packs { private get; init; } = [];

    public TimeProvider Time { private get; init; } = TimeProvider.System;

    public KnownKeys Known { get; private set; } = new KnownKeys(previous.Keys);

    public long AddedBytes => repository.AddedBytes;

    /// <summary>Stores files before the moment of the backup, which makes them known.</summary>
    /// <param name="source">Has the marks of all files that stay known, or no mark at all.</param>
    public async Task StoreAheadAsync(IAsyncEnumerable<VolumeData> source, CancellationToken cancellation)
    {
        var spliced = await ReceiveAsync(source, new ResticFile(TarName, _blobs, repository.Chunker), cancellation);
        await _blobs.FlushAsync(cancellation);
        _previous = spliced.HasMarks ? spliced.Catalog : _previous;
        Known = new KnownKeys(_previous.Keys);
    }

    /// <summary>Stores the data first, then its index, and the snapshot last, so a crash damages nothing.</summary>
    /// <returns>The id of the snapshot.</returns>
    public async Task<BlobId> WriteAsync(
        IAsyncEnumerable<VolumeData> source, string tag, TimeProvider time, CancellationToken cancellation)
    {
        var tar = new ResticFile(TarName, _blobs, repository.Chunker);
        var spliced = await ReceiveAsync(source, tar, cancellation);
        // Without the marks, a tar that lacks the known files would count as complete.
        if (Known.WereSent && !spliced.HasMarks)
            throw new InvalidDataException("the node of the volume has not said which files it has left out");
        await tar.CutAsync(cancellation);
        // A restore needs the catalog after the loss of a pack with files.
        await _blobs.EndPackAsync(cancellation);
        var catalog = new ResticFile(FileCatalog.Name, _blobs, repository.Chunker);
        await spliced.Catalog.WriteAsync(catalog, cancellation);
        var tree = await _blobs.FinishAsync(ResticDocuments.Tree(time.GetUtcNow(), catalog, tar), cancellation);
        await RefuseVanishedAsync(cancellation);
        await held.ConfirmAsync(cancellation);
        var snapshot = ResticDocuments.Snapshot(time.GetUtcNow(), tree, $"/{TarName}", tag, catalog);
        var id = await repository.PutDocumentAsync(Folder, snapshot, cancellation);
        await _progress.DeleteAsync(cancellation);
        return id;
    }

    public async ValueTask DisposeAsync()
    {
        await _blobs.SettleAsync();
        using var limit = new TimeLimit(LastSaveTimeout);
        // The place may be the cause of the failure. The next attempt then only has more to do.
        await _progress.SaveAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await held.DisposeAsync();
    }

    private async Task<SplicedTar> ReceiveAsync(
        IAsyncEnumerable<VolumeData> source, ResticFile tar, CancellationToken cancellation)
    {
        var (spliced, savedAt) = (new SplicedTar(tar, _previous, _progress), Time.GetTimestamp());
        await foreach (var data in source.WithCancellation(cancellation))
        {
            await spliced.AddAsync(data, cancellation);
            if (Time.GetElapsedTime(savedAt) < SavePeriod)
                continue;
            await _blobs.IndexAsync(cancellation);
            await _progress.SaveAsync(cancellation);
            savedAt = Time.GetTimestamp();
        }
        return spliced;
    }

    private async Task RefuseVanishedAsync(CancellationToken cancellation)
    {
        var present = await repository.ListAsync(ResticIndex.PackFolder, cancellation);
        foreach (var pack in Packs.Concat(_blobs.Packs))
            if (!present.ContainsKey(pack))
                throw new IOException($"{repository.Path}/{ResticRepository.PathOf(pack)} has vanished meanwhile");
    }
}
