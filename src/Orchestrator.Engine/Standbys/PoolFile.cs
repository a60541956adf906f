using Orchestrator.Linux;

namespace Orchestrator.Engine.Standbys;

/// <summary>A btrfs in a file, for machines with another file system. All its blocks are reserved, because btrfs
/// becomes read-only when a write to its device fails.</summary>
internal sealed class PoolFile(string directory)
{
    private const long Mebibyte = 1 << 20, LeastBytes = 256 * Mebibyte, SpareBytes = 512 * Mebibyte;

    private readonly string _file = directory + ".img";

    public bool Exists => File.Exists(_file);

    public long Bytes => Exists ? new FileInfo(_file).Length : 0;

    public static string? FindObstacle() => File.Exists("/dev/loop-control") && PoolTool.Find("losetup") is not null
        ? null : "it has no loop devices, or no losetup";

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

    public void Delete() => DurableFile.Delete(_file);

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
