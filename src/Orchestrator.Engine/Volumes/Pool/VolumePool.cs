using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>The btrfs that has the volumes with a standby, and all snapshots. It is in a file, unless its directory is
/// on a btrfs already.</summary>
/// <param name="directory">The place at which it is mounted.</param>
/// <param name="fixedBytes">The size of the file, or 0 if it grows with its content.</param>
public sealed class VolumePool(string directory, long fixedBytes = 0)
{
    private const long Gibibyte = 1 << 30;
    private const string ReadOnly = "the pool has turned read-only after a failed write";

    private readonly PoolFile _file = new(directory);
    private readonly Lock _lock = new();
    private bool _wasOpened;
    private volatile string? _readOnlyProblem;

    public string LiveDirectory => Path.Combine(directory, "live");

    public string HistoryDirectory => Path.Combine(directory, "history");

    public bool IsOpen => Btrfs.Contains(HistoryDirectory);

    public bool Exists => _file.Exists || IsOpen;

    public long TotalBytes => (long)FileSystem.Space(directory).TotalBytes;

    public long FreeBytes => (long)FileSystem.Space(directory).AvailableBytes;

    /// <summary>Unlike <see cref="FreeBytes"/>, this includes room that btrfs is rearranging, or that only its own
    /// structures can use.</summary>
    public long UnusedBytes => (long)FileSystem.Space(directory).FreeBytes;

    /// <summary>The room that the content takes from the machine's disk. It is 0 if the size is given.</summary>
    public long TakenBytes => fixedBytes == 0 && _file.Exists ? TotalBytes - FreeBytes : 0;

    /// <summary>True if old snapshots must go.</summary>
    public bool IsTight => FreeBytes < 2 * ReserveBytes;

    /// <summary>The room that volumes and snapshots can have together.</summary>
    public long UsableBytes => TotalBytes - ReserveBytes;

    /// <summary>True if btrfs takes no writes any more, because one has failed.</summary>
    public bool IsReadOnly => IsOpen && Mounts.Containing(FileSystem.RealPath(directory)).IsReadOnly;

    public string? Warning => _file.Warning;

    /// <summary>Only the volumes of running services may use this room.</summary>
    public long ReserveBytes => Math.Min(TotalBytes / 8, 10 * Gibibyte);

    /// <summary>Returns the reason why this machine cannot have a pool, or null if it can.</summary>
    public string? FindObstacle() =>
        !HasKernelSupport() ? "its kernel has no btrfs"
        : PoolTool.Find("btrfs") is null ? "install btrfs-progs there, and restart the agent"
        : Btrfs.Contains(directory) || Btrfs.Contains(Path.GetDirectoryName(directory)!) ? null
        : _file.FindObstacle();

    /// <summary>Mounts the pool, and creates it if there is none.</summary>
    /// <exception cref="IOException">The machine lacks support or room.</exception>
    public void Open()
    {
        lock (_lock)
        {
            if (_wasOpened && IsOpen)
                return;
            _wasOpened = false;
            DurableFile.MakeDirectory(directory);
            if (!Exists && FindObstacle() is { } obstacle)
                throw new IOException(obstacle);
            if (!_file.Exists && !Btrfs.Contains(directory))
                _file.Create(fixedBytes > 0 ? fixedBytes : 2 * Gibibyte);
            if (_file.Exists
                && Mounts.Containing(FileSystem.RealPath(directory)).Path != FileSystem.RealPath(directory))
                _file.Mount();
            if (_file.Exists && !Directory.Exists(LiveDirectory))
                _file.WidenMetadata();
            Directory.CreateDirectory(LiveDirectory);
            Directory.CreateDirectory(HistoryDirectory);
            Btrfs.NoteRestoredWrites(
                Directory.GetDirectories(LiveDirectory),
                Directory.GetDirectories(HistoryDirectory).SelectMany(Directory.GetDirectories));
            _wasOpened = true;
        }
    }

    /// <exception cref="IOException">The pool is read-only.</exception>
    public void CheckWritable()
    {
        if (IsReadOnly)
            throw new IOException(_readOnlyProblem ?? $"{ReadOnly}, and is mounted again");
    }

    /// <summary>Mounts a read-only pool again. No container may use it.</summary>
    /// <exception cref="IOException">The pool stays read-only or unmounted.</exception>
    public void MountAgain()
    {
        lock (_lock)
        {
            _readOnlyProblem = IsReadOnly ? TryUnmount() : null;
            if (_readOnlyProblem is null)
                Open();
            CheckWritable();
        }
    }

    public void EnsureSubvolume(string path)
    {
        lock (_lock)
        {
            Open();
            if (!Directory.Exists(path))
                Btrfs.CreateSubvolume(path);
        }
    }

    public static void DeleteSubvolume(string path)
    {
        try
        {
            Btrfs.DeleteSubvolume(path);
        }
        catch (LinuxException)
        {
            // It may be gone already, or a container may have made subvolumes in it.
            if (!Path.Exists(path))
                return;
            // rm cannot delete those that are read-only.
            foreach (var inner in Btrfs.Contains(path) ? Btrfs.SubvolumesIn(path).Where(p => p.Length > 0) : [])
                DeleteSubvolume(Path.Combine(path, inner));
            PoolTool.Run("rm", "-rf", "--", path);
        }
    }

    /// <summary>Extends the file well before it is full, because writers must not notice its size.</summary>
    public void Grow(long neededBytes = 0)
    {
        lock (_lock)
        {
            var missing = Math.Max(3 * Gibibyte / 2, Math.Min((TotalBytes + neededBytes) / 3, 30 * Gibibyte))
                + neededBytes - FreeBytes;
            if (_file.Exists && (fixedBytes > 0 ? fixedBytes > TotalBytes : missing > 0))
                _file.Grow(fixedBytes > 0 ? fixedBytes - _file.Bytes : missing + Gibibyte / 2);
        }
    }

    /// <exception cref="PoolFullException">The data would take room that running services may need.</exception>
    public void CheckRoom(long neededBytes = 0)
    {
        Grow(neededBytes);
        if (FreeBytes - neededBytes < ReserveBytes)
            throw new PoolFullException(FormattableString.Invariant($"the pool of {TotalBytes >> 20} MiB is too full; ")
                + (fixedBytes > 0 ? "raise --pool-size" : "make room on its disk"));
    }

    public void Sync() => Btrfs.Sync(directory);

    /// <summary>Waits until the kernel has freed the room of the deleted subvolumes, or the time is over.</summary>
    public async Task AwaitFreedAsync(TimeSpan patience, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(patience, cancellation);
        Sync();
        using var waiting = new PoolTool("btrfs", "subvolume", "sync", directory);
        await waiting.AwaitSuccessAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Sync();
    }

    /// <summary>Keeps the blocks of the file reserved, or deletes the file if the pool is empty.</summary>
    public void TendFile()
    {
        lock (_lock)
        {
            if (!_file.Exists || !IsOpen || IsReadOnly)
                return;
            if (new[] { LiveDirectory, HistoryDirectory }.SelectMany(Directory.EnumerateFileSystemEntries).Any())
                _file.Reserve();
            else if (Mounts.Unmount(directory))
                _file.Delete();
        }
    }

    public void Close()
    {
        lock (_lock)
            if (_file.Exists && IsOpen)
                Mounts.Unmount(directory);
    }

    // Without its blocks, the pool would turn read-only again at the next write.
    private string? TryUnmount()
    {
        if (!_file.Exists)
            return $"{ReadOnly}; see dmesg, and mount the file system of {directory} again";
        if (_file.TryReserve() is > 0 and var lacking)
            return FormattableString.Invariant($"{ReadOnly}; free {(lacking >> 20) + 1} MiB on its disk");
        Mounts.Unmount(directory);
        return null;
    }

    // The module is only looked up, because most machines never need it loaded.
    private static bool HasKernelSupport() =>
        File.ReadAllText("/proc/filesystems").Contains("\tbtrfs", StringComparison.Ordinal)
        || ($"/lib/modules/{File.ReadAllText("/proc/sys/kernel/osrelease").Trim()}/kernel/fs/btrfs" is var module
            && Directory.Exists(module));
}
