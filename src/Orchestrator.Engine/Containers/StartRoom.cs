using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>Tells whether the disks of this machine allow the start of a container.</summary>
public sealed class StartRoom(EngineOptions options)
{
    private const ulong Mebibyte = 1 << 20, DataBytes = 32 * Mebibyte, RunBytes = Mebibyte, FilesLeast = 256;

    private volatile bool _wasShort;

    /// <summary>Returns the reason why no container can start, or null. A disk that was full needs twice the room, so
    /// that the answer does not change all the time.</summary>
    public string? FindObstacle()
    {
        var factor = _wasShort ? 2UL : 1;
        var obstacle = Examine(options.Containers, DataBytes, factor) ?? Examine(options.Volumes, Mebibyte, factor)
            ?? Examine(options.RunDirectory, RunBytes, factor);
        _wasShort = obstacle is not null;
        return obstacle;
    }

    // The blocks that are reserved for root count, because the agent is root.
    private static string? Examine(string directory, ulong neededBytes, ulong factor)
    {
        var space = FileSystem.Space(directory);
        var freeBytes = Btrfs.Contains(directory) ? space.AvailableBytes : space.FreeBytes;
        if (Mounts.Containing(FileSystem.RealPath(directory)).IsReadOnly)
            return $"the disk of {directory} is read-only";
        if (space.TotalBytes > 0 && freeBytes < neededBytes * factor)
            return FormattableString.Invariant(
                $"the disk of {directory} is full; it needs {2 * neededBytes / Mebibyte} MiB of free room");
        return space.TotalFiles > 0 && space.FreeFiles < FilesLeast * factor
            ? $"the disk of {directory} has no room for more files (inodes)" : null;
    }
}
