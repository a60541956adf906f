using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.ProjectFiles;

/// <summary>Tells whether a path has data that exists only on this node.</summary>
internal static class PathKinds
{
    // Other file systems of FUSE and those of virtual machines are missing, because they often show a local disk.
    private static readonly string[] s_networkFileSystems =
    [
        "nfs", "nfs4", "cifs", "smb3", "ceph", "lustre", "beegfs", "gpfs", "gfs2", "ocfs2", "afs", "fuse.glusterfs",
        "fuse.ceph-fuse", "fuse.sshfs", "fuse.rclone", "fuse.s3fs", "fuse.juicefs", "fuse.mfs", "fuse.seaweedfs",
    ];

    public static bool IsOfNetwork(MountPoint mount) => s_networkFileSystems.Contains(mount.FileSystem);

    public static bool IsInMemory(MountPoint mount) => mount.FileSystem is "tmpfs" or "ramfs";

    public static PathKind Of(MountPoint mount, FileKind? kind) => kind switch
    {
        _ when IsOfNetwork(mount) => PathKind.PathShared,
        FileKind.Directory => PathKind.PathLocal,
        FileKind.Regular => PathKind.PathUnchangedFile,
        _ => PathKind.PathShared,
    };
}
