using Orchestrator.Engine.Images.Layers;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images;

/// <summary>Downloads and unpacks layers. Concurrent requests for the same layer share the work.</summary>
internal sealed class LayerStore : IDisposable
{
    private const int ReadSize = 1 << 17;

    // Wait this long before layers are flushed. An earlier flush would compete with the end of the pull, which must
    // write the image's documents to the disk.
    private static readonly TimeSpan s_syncDelay = TimeSpan.FromSeconds(2);

    private readonly ContentStore _content;
    private readonly UnpackedLayers _layers;
    private readonly bool _isShared;
    private readonly UnpackLimits _limits;
    private readonly SharedWork<Digest, PullProgress> _shared = new();
    private readonly SemaphoreSlim _downloads;
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _syncing = Task.CompletedTask;
    private bool _isSyncPlanned;
    private readonly SemaphoreSlim _unpacks = new(Environment.ProcessorCount);

    public LayerStore(ContentStore content, UnpackedLayers layers, ImageStoreOptions options)
    {
        (_content, _layers, _isShared, _limits) = (content, layers, options.Share is not null, options.Limits);
        _downloads = new SemaphoreSlim(options.ParallelDownloadsMax);
        ArrivingFiles.Prepare(content);
    }

    /// <param name="image">The image's name for error messages.</param>
    public Task EnsureAsync(string image, Descriptor blob, Digest diffId, BlobSource source, IProgress<PullProgress>? progress, CancellationToken cancellation)
    {
        if (!_layers.Has(diffId))
            return _shared.RunAsync(diffId, progress, (all, c) => MakeAsync(image, blob, diffId, source, all, c), cancellation);
        progress?.Report(new PullProgress(blob.Digest, PullStage.Done, blob.Size, blob.Size));
        return Task.CompletedTask;
    }

    /// <summary>Unpacks a stored layer although the store may have it unpacked.</summary>
    /// <returns>The new temporary directory.</returns>
    /// <exception cref="IOException">The blob is missing.</exception>
    /// <exception cref="InvalidDataException">The blob is not this layer.</exception>
    public async Task<string> UnpackAgainAsync(Digest blob, Digest diffId, CancellationToken cancellation)
    {
        await _unpacks.WaitAsync(cancellation);
        var temporary = _content.NewTemporary();
        try
        {
            using var file = File.OpenRead(_content.PathOf(blob));
            return UnpackTo(temporary, file, diffId, _ => { }, cancellation) == diffId ? temporary
                : throw new InvalidDataException($"blob {blob} does not contain the layer {diffId}");
        }
        catch
        {
            UnpackedLayers.Delete(temporary);
            throw;
        }
        finally
        {
            _unpacks.Release();
        }
    }

    /// <summary>Flushes unpacked layers in the background. Pulls need not wait for this, because a layer that a power
    /// failure damaged is unpacked again.</summary>
    public void SyncSoon()
    {
        lock (_lock)
        {
            if (_isSyncPlanned)
                return;
            _isSyncPlanned = true;
            _syncing = SyncLaterAsync(_syncing);
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _downloads.Dispose();
        _unpacks.Dispose();
    }

    private async Task SyncLaterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(s_syncDelay, _stop.Token);
        lock (_lock)
            _isSyncPlanned = false;
        _layers.Sync();
    }

    private async Task MakeAsync(string image, Descriptor blob, Digest diffId, BlobSource source, IProgress<PullProgress> progress, CancellationToken cancellation)
    {
        if (!_layers.Has(diffId))
            await _content.Turns.RunAsync(blob.Digest, AddAsync, cancellation);
        progress.Report(new PullProgress(blob.Digest, PullStage.Done, blob.Size, blob.Size));

        async Task AddAsync()
        {
            if (await _content.IsIntactAsync(blob, cancellation)
                || !await TryFetchAndUnpackAsync(blob, diffId, source, progress, cancellation))
                await UnpackStoredAsync(image, blob, diffId, progress, cancellation);
            SyncSoon();
        }
    }

    /// <summary>Adds a blob to the store, and unpacks it at the same time.</summary>
    /// <returns>False if the layer could not be unpacked. The caller then unpacks the verified blob again, which
    /// succeeds or throws the real error.</returns>
    private async Task<bool> TryFetchAndUnpackAsync(
        Descriptor blob, Digest diffId, BlobSource source, IProgress<PullProgress> progress,
        CancellationToken cancellation)
    {
        var temporary = _content.NewTemporary();
        var isUnpacked = false;
        ArrivingFiles? shared = null;
        await _downloads.WaitAsync(cancellation);
        try
        {
            await _content.AddAsync(blob, FetchAsync, new Stage(progress, blob, PullStage.Downloading), cancellation);
            if (isUnpacked)
                _layers.Commit(temporary, diffId);
            return isUnpacked;
        }
        finally
        {
            _downloads.Release();
            // Remove the shared files only now. The complete blob is in the store by now, so other machines can always
            // find it in one of the two places.
            shared?.Dispose();
            UnpackedLayers.Delete(temporary);
        }

        async Task FetchAsync(Descriptor _, Stream file, IProgress<long> bytes, CancellationToken c)
        {
            shared = _isShared ? new ArrivingFiles(_content, blob, ((FileStream)file).Name) : null;
            await using var arriving = new ArrivingBlobStream((FileStream)file)
            {
                Changed = (available, state) => shared?.Report(available, state),
            };
            var unpacking = new Stage(progress, blob, PullStage.Unpacking);
            isUnpacked = await RunTogetherAsync(
                arriving, () => source(blob, arriving, bytes, c),
                () => TryUnpackTo(temporary, arriving, diffId, unpacking, c));
        }
    }

    private static async Task<bool> RunTogetherAsync(ArrivingBlobStream blob, Func<Task> fetch, Func<bool> unpack)
    {
        // Unpacking blocks while it waits for content, so it must not take a thread from the pool.
        var unpacking = Task.Factory.StartNew(
            unpack, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            await fetch();
            blob.Complete();
        }
        catch
        {
            blob.Break();
            await unpacking;
            throw;
        }
        return await unpacking;
    }

    private bool TryUnpackTo(
        string directory, ArrivingBlobStream blob, Digest diffId, Stage progress, CancellationToken cancellation)
    {
        try
        {
            using var reader = new BufferedStream(blob.OpenReader(), ReadSize);
            return UnpackTo(directory, reader, diffId, Report, cancellation) == diffId;
        }
        catch (Exception)
        {
            // Do not report this error, because the content may be corrupt. This is known only when the download is
            // complete and its digest was checked.
            return false;
        }

        void Report(long bytes)
        {
            if (blob.IsComplete)
                progress.Report(bytes);
        }
    }

    private async Task UnpackStoredAsync(
        string image, Descriptor blob, Digest diffId, IProgress<PullProgress> progress, CancellationToken cancellation)
    {
        await _unpacks.WaitAsync(cancellation);
        try
        {
            Unpack(image, blob, diffId, new Stage(progress, blob, PullStage.Unpacking), cancellation);
        }
        finally
        {
            _unpacks.Release();
        }
    }

    private void Unpack(string image, Descriptor blob, Digest diffId, Stage progress, CancellationToken cancellation)
    {
        var path = _content.PathOf(blob.Digest);
        var temporary = _content.NewTemporary();
        try
        {
            using var file = new FileStream(
                path, FileMode.Open, FileAccess.Read, FileShare.Read, ReadSize, FileOptions.SequentialScan);
            var actual = UnpackTo(temporary, file, diffId, progress.Report, cancellation);
            if (actual != diffId)
                throw new InvalidDataException(
                    $"its content has diff id {actual}, but the image's config says {diffId}");
            _layers.Commit(temporary, diffId);
        }
        catch (InvalidDataException e)
        {
            UnpackedLayers.Delete(temporary);
            File.Delete(path);
            throw new InvalidDataException($"layer {blob.Digest} of image {image}: {e.Message}", e);
        }
        catch
        {
            UnpackedLayers.Delete(temporary);
            throw;
        }
    }

    private Digest UnpackTo(
        string directory, Stream blob, Digest diffId, Action<long> progress, CancellationToken cancellation)
    {
        Directory.CreateDirectory(directory);
        using var hash = diffId.NewHash();
        using var plain = LayerContent.Open(new HashingStream(blob, null, progress));
        var tar = new TarReader(new HashingStream(plain, hash));
        LayerUnpacker.Unpack(tar, directory, _limits, cancellation);
        tar.DrainStream();
        return Digest.FromHash(hash.GetHashAndReset());
    }

    private sealed class Stage(IProgress<PullProgress> to, Descriptor blob, PullStage stage) : IProgress<long>
    {
        public void Report(long value) => to.Report(new PullProgress(blob.Digest, stage, value, blob.Size));
    }
}
