using System.Text;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>Remembers the disks on which volumes and read-only bind mounts have had their files. The cluster has no
/// record of such a disk, so only its node can notice a boot without it.</summary>
/// <param name="records">The directory for the records. Each is a file with the mount point of one path.</param>
public sealed class PathDisks(string records)
{
    private readonly Lock _lock = new Lock();

    /// <summary>Records where a directory is that a container has got.</summary>
    /// <exception cref="IOException">The path or its record cannot be reached.</exception>
    public void Note(string path)
    {
        if (HasFiles(path))
            Note(path, usualDisk: "/");
    }

    /// <exception cref="ContainerException">The path is empty, and its disk is not mounted.</exception>
    public void Check(string path)
    {
        if (FindMissing(path) is { } disk && !HasFiles(path))
            throw new ContainerException(
                $"{path} is empty, because the disk at {disk} is not mounted; mount it, or put a file into {path} to "
                + "start without that disk");
    }

    internal static string MountPointOf(string path) => Mounts.Containing(FileSystem.RealPath(path)).Path;

    /// <param name="usualDisk">The mount point that needs no record.</param>
    internal void Note(string path, string usualDisk)
    {
        var disk = MountPointOf(path);
        lock (_lock)
        {
            if (disk == (Find(path) ?? usualDisk))
                return;
            DurableFile.MakeDirectory(records);
            AtomicFile.Write(FileOf(path), Encoding.UTF8.GetBytes(disk));
        }
    }

    /// <summary>Returns the mount point at which the path has had its disk, if nothing is mounted there now.</summary>
    internal string? FindMissing(string path) =>
        Find(path) is { } disk && Mounts.Containing(disk).Path != disk ? disk : null;

    internal void Forget(string path)
    {
        lock (_lock)
            if (File.Exists(FileOf(path)))
                DurableFile.Delete(FileOf(path));
    }

    internal string FileOf(string path) =>
        Path.ChangeExtension(Path.Combine(records, PathStore.RecordNameOf(path)), "disk");

    private static bool HasFiles(string path) =>
        File.Exists(path) || (Directory.Exists(path) && !PathArrival.IsEmpty(path));

    private string? Find(string path) => File.Exists(FileOf(path)) ? File.ReadAllText(FileOf(path)) : null;
}
