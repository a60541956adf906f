using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes.Pool;

// This part of SnapshotStore receives snapshots from other nodes.
public sealed partial class SnapshotStore
{
    private const int ReadingsMost = 20, ReadingMs = 50;

    private static readonly TimeSpan s_freeing = TimeSpan.FromSeconds(30);

    private readonly List<long> _freeBeforeReceiving = [];

    /// <summary>The free room of the pool without the unfinished copies, which may never fit.</summary>
    public long SettledFreeBytes
    {
        get
        {
            lock (_lock)
                return _freeBeforeReceiving.Append(pool.FreeBytes).Max();
        }
    }

    /// <summary>Returns <see cref="SettledFreeBytes"/>, and reads it again if a shortage may be false. After a
    /// deletion, btrfs reports too little room for a moment, and that must cost no further snapshot.</summary>
    public long ConfirmFreeBytes(long neededBytes)
    {
        var freeBytes = SettledFreeBytes;
        for (var readings = 1; readings < ReadingsMost; readings++)
        {
            if (freeBytes >= neededBytes || pool.UnusedBytes < neededBytes)
                break;
            Thread.Sleep(ReadingMs);
            freeBytes = Math.Max(freeBytes, SettledFreeBytes);
        }
        return freeBytes;
    }

    /// <summary>Receives a snapshot, which is on the disk afterwards. A failure leaves nothing behind.</summary>
    /// <exception cref="PoolFullException">The pool has no room. The rest of the stream is unread.</exception>
    public async Task ReceiveAsync(
        string volume, string snapshot, IAsyncEnumerable<ReadOnlyMemory<byte>> stream, CancellationToken cancellation)
    {
        var (directory, path) = (DirectoryOf(volume), PathOf(volume, snapshot));
        if (Has(volume, snapshot))
            throw new IOException($"snapshot {snapshot} of volume {volume} is here already");
        using var pin = Pin(snapshot);
        pool.EnsureSubvolume(directory);
        VolumePool.DeleteSubvolume(path);
        pool.CheckRoom();
        using var counted = CountAsUnfinished();
        await File.WriteAllBytesAsync(path + Partial, [], cancellation);
        try
        {
            await UnpackAsync(volume, stream, cancellation);
            if (!Directory.Exists(path))
                throw new IOException($"the stream did not contain snapshot {snapshot}");
            pool.Sync();
        }
        catch
        {
            var isTight = pool.IsTight;
            VolumePool.DeleteSubvolume(path);
            File.Delete(path + Partial);
            if (isTight)
                await pool.AwaitFreedAsync(s_freeing, cancellation);
            throw;
        }
        DurableFile.Delete(path + Partial);
    }

    private Release CountAsUnfinished()
    {
        var freeBytes = pool.FreeBytes;
        lock (_lock)
            _freeBeforeReceiving.Add(freeBytes);
        return new Release(this, () => _freeBeforeReceiving.Remove(freeBytes));
    }

    private async Task UnpackAsync(
        string volume, IAsyncEnumerable<ReadOnlyMemory<byte>> stream, CancellationToken cancellation)
    {
        var directory = DirectoryOf(volume);
        await using var pieces = stream.GetAsyncEnumerator(cancellation);
        var hasPiece = await pieces.MoveNextAsync();
        using var parent = hasPiece ? HoldParent(volume, pieces.Current.Span) : null;
        using var receive = new PoolTool("btrfs", "receive", "-q", "-e", "--chroot", "-m", directory, directory);
        for (var unflushedBytes = 0L; hasPiece; hasPiece = await pieces.MoveNextAsync())
        {
            unflushedBytes = CheckRoom(unflushedBytes) + pieces.Current.Length;
            try
            {
                await receive.Input.WriteAsync(pieces.Current, cancellation);
            }
            catch (IOException)
            {
                // The program has ended, and its own message says why.
                await receive.AwaitSuccessAsync(cancellation);
                throw;
            }
        }
        await receive.Input.DisposeAsync();
        await receive.AwaitSuccessAsync(cancellation);
    }

    /// <summary>btrfs counts data only when it has left the page cache, so the pool is flushed if that could matter.
    /// </summary>
    /// <returns>The bytes that may still be uncounted.</returns>
    private long CheckRoom(long unflushedBytes)
    {
        pool.CheckRoom();
        if (pool.FreeBytes - unflushedBytes >= pool.ReserveBytes)
            return unflushedBytes;
        pool.Sync();
        pool.CheckRoom();
        return 0;
    }

    // The stream can take blocks from its parent at any time, so thinning must not delete that.
    private IDisposable? HoldParent(string volume, ReadOnlySpan<byte> beginning)
    {
        if (SendCommand.ParentOf(beginning) is not { } parent)
            return null;
        lock (_lock)
        {
            foreach (var snapshot in List(volume).Reverse())
            {
                var (own, received) = Btrfs.UuidsOf(PathOf(volume, snapshot.Name));
                if (received == parent)
                    return Pin(snapshot.Name);
                if (own == parent)
                    return CopyAsReceived(volume, snapshot, parent);
            }
        }
        return null;
    }

    // A former owner has made the parent itself. Before release 6.10, btrfs-progs takes blocks only from received ones.
    private Release CopyAsReceived(string volume, PoolSnapshot parent, Guid uuid)
    {
        var name = PoolSnapshot.NewName(parent.AtMs - 1);
        File.WriteAllBytes(PathOf(volume, name) + Partial, []);
        Btrfs.Snapshot(PathOf(volume, parent.Name), PathOf(volume, name), isReadOnly: false);
        Btrfs.MarkReceived(PathOf(volume, name), uuid);
        _pinned.Add(name);
        return new Release(this, () =>
        {
            _pinned.Remove(name);
            Delete(volume, name);
        });
    }
}
