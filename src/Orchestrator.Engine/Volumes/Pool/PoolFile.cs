using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>A btrfs in a file, for machines with another file system. All its blocks are reserved, because btrfs
/// becomes read-only when a write to its device fails.</summary>
internal sealed class PoolFile(string directory)
{
    private const long Mebibyte = 1 << 20, LeastBytes = 256 * Mebibyte, SpareBytes = 512 * Mebibyte;

    private const long ZfsMagic = 0x2FC12FC1, FirstMetadataAt = 5 * Mebibyte;

    private readonly string _file = directory + ".img";
    private volatile bool _canReserve;

    public bool Exists => File.Exists(_file);

    public long Bytes => Exists ? new FileInfo(_file).Length : 0;

    /// <summary>Returns the reason why the blocks of the file are not reserved, or null.</summary>
    public string? Warning => Exists ? WarningFor(_file, FileSystem.Space(_file).MagicType) : null;

    public string? FindObstacle()
    {
        if (!File.Exists("/dev/loop-control") || PoolTool.Find("losetup") is null)
            return "it has no loop devices, or no losetup";
        return Exists || CanReserve() ? null
            : $"its disk cannot reserve room (fallocate); mount a btrfs at {directory}, and restart the agent";
    }

    public static string? WarningFor(string file, long magicType) => magicType != ZfsMagic ? null
        : $"{file} is on ZFS, which reserves no room for it, so a full disk stops the services with a standby; "
            + "give its dataset a reservation, or use a zvol with btrfs as the pool";

    public void Create(long bytes)
    {
        var unfinished = _file + ".new";
        File.Delete(unfinished);
        if (Affordable(bytes) is not (>= LeastBytes and var size))
            throw new IOException($"the disk has no room for {_file}");
        DurableFile.Allocate(unfinished, size);
        // A discard would give the reserved blocks back. A second copy of the metadata would be on the same disk.
        PoolTool.Run("mkfs.btrfs", "--quiet", "--nodiscard", "--metadata", "single", unfinished);
        DurableFile.Rename(unfinished, _file);
    }

    public void Mount()
    {
        // Two devices for one file would destroy it, and another mount namespace may still use the last one.
        var device = PoolTool.Run("losetup", "--find", "--show", "--nooverlap", "--sector-size", "4096", _file);
        try
        {
            BypassCache(device);
            Mounts.Mount(device, directory, "btrfs", MountFlags.NoAccessTime, "nodiscard");
        }
        finally
        {
            // A mounted device stays until its last unmount.
            PoolTool.Run("losetup", "--detach", device);
        }
    }

    /// <summary>Replaces the tiny block group that mkfs makes for metadata by one of the usual size. Data could
    /// otherwise claim all others, and btrfs would then refuse new files for good.</summary>
    public void WidenMetadata() =>
        PoolTool.Run("btrfs", "balance", "start", $"-mvrange={FirstMetadataAt}..{FirstMetadataAt + 1}", directory);

    /// <summary>Grows as far as the disk can spare the room.</summary>
    public void Grow(long bytes)
    {
        var size = Bytes + Affordable(bytes);
        // The file can be larger than its file system, if the agent was killed between the two steps.
        if (size - (long)FileSystem.Space(directory).TotalBytes < LeastBytes / 4)
            return;
        DurableFile.Allocate(_file, size);
        PoolTool.Run("losetup", "--set-capacity", Mounts.Containing(FileSystem.RealPath(directory)).Source);
        Btrfs.Grow(directory);
    }

    /// <summary>Reserves the blocks again that fstrim has given back.</summary>
    public void Reserve() => DurableFile.Allocate(_file, Bytes);

    /// <summary>Reserves the blocks only if the disk keeps room for containers, which could not start otherwise.
    /// </summary>
    /// <returns>The room that the disk lacks, or 0.</returns>
    public long TryReserve()
    {
        var holes = Bytes - (long)(FileSystem.Status(_file)?.AllocatedBytes ?? 0);
        var lacking = holes + LeastBytes / 4 - (long)FileSystem.Space(_file).FreeBytes;
        if (holes > 0 && lacking > 0)
            return lacking;
        Reserve();
        return 0;
    }

    public void Delete() => DurableFile.Delete(_file);

    private bool CanReserve()
    {
        if (_canReserve)
            return true;
        var probe = _file + ".probe";
        try
        {
            DurableFile.Allocate(probe, 1);
            return _canReserve = true;
        }
        catch (LinuxException e)
        {
            // A full disk is no lasting obstacle.
            return e.Errno != Errno.EOPNOTSUPP;
        }
        finally
        {
            if (File.Exists(probe))
                File.Delete(probe);
        }
    }

    private static void BypassCache(string device)
    {
        try
        {
            PoolTool.Run("losetup", "--direct-io=on", device);
        }
        catch (PoolToolException)
        {
            // Some file systems have no direct I/O. The data is then cached twice, which only takes memory.
        }
    }

    private long Affordable(long bytes)
    {
        var disk = FileSystem.Space(Path.GetDirectoryName(_file)!);
        var free = (long)disk.AvailableBytes - Math.Clamp((long)disk.TotalBytes / 10, SpareBytes, 20 * SpareBytes);
        return Math.Max(0, Math.Min(bytes, free)) / Mebibyte * Mebibyte;
    }
}
