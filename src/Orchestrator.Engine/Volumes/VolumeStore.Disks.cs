namespace Orchestrator.Engine.Volumes;

// This part of VolumeStore notices the absence of a disk that a user has mounted or linked at a volume. The directory
// below the mount point often still has the files that were once copied to that disk, so its content proves nothing.
public sealed partial class VolumeStore
{
    /// <exception cref="ContainerException">The volume has had its files on a disk that is not mounted.</exception>
    private void CheckDisk(string name)
    {
        if (Paths.Disks.FindMissing(DataOf(name)) is { } disk)
            throw new ContainerException(
                $"the files of volume {name} are missing, because the disk at {disk} is not mounted; mount it. If that "
                + $"disk is gone for good, delete {Paths.Disks.FileOf(DataOf(name))} on this machine, and the volume "
                + $"continues with the files that {DataOf(name)} has now");
    }

    private void NoteDisk(string name)
    {
        try
        {
            if (Find(name) is { Source: not null } || IsPooled(name))
                ForgetDisk(name);
            else if (Paths.Disks.FindMissing(DataOf(name)) is null)
                Paths.Disks.Note(DataOf(name), PathDisks.MountPointOf(root));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk must not stop a service. The next container makes the record.
        }
    }

    private void ForgetDisk(string name) => Paths.Disks.Forget(DataOf(name));

    private string DataOf(string name) => Path.Combine(DirectoryOf(name), "_data");
}
