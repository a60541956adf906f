using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>The snapshots in the pool. Those of each volume are in a subvolume of their own, which confines
/// <c>btrfs receive</c>.</summary>
public sealed partial class SnapshotStore(VolumePool pool, CopyLedger copies, SnapshotClock clock)
{
    // btrfs marks a received snapshot as complete before its data is on the disk, so we need a mark of our own.
    private const string Partial = ".partial";

    private readonly Lock _lock = new();
    private readonly List<string> _pinned = [];

    public IReadOnlyList<string> Volumes => Entries(pool.HistoryDirectory);

    public string DirectoryOf(string volume) => volume.Length > 0 && volume[0] != '.' && !volume.Contains('/')
        ? Path.Combine(pool.HistoryDirectory, volume) : throw new IOException($"\"{volume}\" is no name of a volume");

    public string PathOf(string volume, string snapshot) => PoolSnapshot.Parse(snapshot) is not null
        ? Path.Combine(DirectoryOf(volume), snapshot) : throw new IOException("the name of the snapshot is invalid");

    /// <summary>Returns the complete snapshots, the oldest first.</summary>
    public IReadOnlyList<PoolSnapshot> List(string volume)
    {
        var names = Entries(DirectoryOf(volume));
        return [.. names.Where(n => !names.Contains(n + Partial)).Select(PoolSnapshot.Parse).OfType<PoolSnapshot>()];
    }

    public bool Has(string volume, string snapshot) => PoolSnapshot.Parse(snapshot) is not null
        && Directory.Exists(PathOf(volume, snapshot)) && !File.Exists(PathOf(volume, snapshot) + Partial);

    /// <summary>Returns a name with the cluster's time, which comes after all snapshots of the volumes.</summary>
    public string NewName(IReadOnlyList<string> volumes, string kind = "")
    {
        var newestMs = volumes.SelectMany(List).Select(snapshot => snapshot.AtMs).DefaultIfEmpty().Max();
        return PoolSnapshot.NewName(clock.Next(volumes[0], newestMs), kind);
    }

    public void Take(string volume, string source, string snapshot)
    {
        pool.EnsureSubvolume(DirectoryOf(volume));
        Btrfs.Snapshot(source, PathOf(volume, snapshot), isReadOnly: true);
    }

    /// <summary>Keeps the snapshots with this name from deletion until the result is disposed.</summary>
    public IDisposable Pin(string snapshot)
    {
        lock (_lock)
            _pinned.Add(snapshot);
        return new Release(this, () => _pinned.Remove(snapshot));
    }

    /// <returns>False if the snapshot is in use, or is the last good copy of a standby.</returns>
    public bool Delete(string volume, string snapshot)
    {
        lock (_lock)
        {
            if (_pinned.Contains(snapshot) || copies.Find(volume)?.Snapshot == snapshot)
                return false;
            VolumePool.DeleteSubvolume(PathOf(volume, snapshot));
            File.Delete(PathOf(volume, snapshot) + Partial);
            return true;
        }
    }

    public void DeleteAll(string volume)
    {
        if (!Volumes.Contains(volume))
            return;
        copies.Forget(volume);
        DeleteUnfinished(volume);
        foreach (var snapshot in List(volume))
            Delete(volume, snapshot.Name);
        if (Entries(DirectoryOf(volume)).Count == 0)
            VolumePool.DeleteSubvolume(DirectoryOf(volume));
    }

    /// <summary>Deletes the rests of transfers during which the agent was killed.</summary>
    public void DeleteUnfinished(string volume)
    {
        foreach (var mark in Entries(DirectoryOf(volume)).Where(n => n.EndsWith(Partial, StringComparison.Ordinal)))
            lock (_lock)
                if (File.Exists(Path.Combine(DirectoryOf(volume), mark)))
                    Delete(volume, mark[..^Partial.Length]);
    }

    /// <summary>Passes the changes from the parent to the snapshot to <paramref name="read"/>.</summary>
    public async Task SendAsync(
        string volume, string snapshot, string? parent, SendFormat format, Func<Stream, Task> read,
        CancellationToken cancellation)
    {
        string[] from = parent is null ? [] : ["-p", PathOf(volume, parent)];
        string[] version = format == SendFormat.Second ? ["--proto", "2"] : [];
        using var send = new PoolTool("btrfs", ["send", "-q", .. version, .. from, PathOf(volume, snapshot)]);
        await (format == SendFormat.Filtered ? HoleFilter.ApplyAsync(send.Output, read, cancellation)
            : read(send.Output));
        await send.AwaitSuccessAsync(cancellation);
    }

    private static List<string> Entries(string directory) => !Directory.Exists(directory) ? []
        : [.. Directory.GetFileSystemEntries(directory).Select(p => Path.GetFileName(p)).Order(StringComparer.Ordinal)];

    private sealed class Release(SnapshotStore store, Action underLock) : IDisposable
    {
        public void Dispose()
        {
            lock (store._lock)
                underLock();
        }
    }
}
