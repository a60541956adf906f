namespace Orchestrator.Engine.Volumes;

/// <summary>A mount of a volume. If <paramref name="Name"/> is null, the container gets a new volume, which is removed
/// with the container. <paramref name="Subpath"/> can name a directory inside the volume to mount instead of the whole
/// volume.</summary>
public sealed record VolumeMount(string? Name, string Target, bool ReadOnly = false, string Subpath = "")
    : ContainerMount(Target, ReadOnly)
{
    /// <summary>The file system to mount in the volume's directory, such as an NFS share. If it is null, the files of a
    /// cluster's volume are in that directory itself. Any other volume keeps the file system with which it was
    /// created.</summary>
    public VolumeSource? Source { get; init; }

    /// <summary>
    /// True if the volume belongs to the cluster, and not to a container of `orc run`. Then <see cref="Source"/>
    /// decides where its files are, even if the volume was created with another file system.
    /// </summary>
    public bool OfCluster { get; init; }

    /// <summary>The data that the volume must already have on this machine. If this data is missing, the container must
    /// not start. Null means that a missing volume is created instead.</summary>
    public FoundVolume? Found { get; init; }

    /// <summary>Tells whether the files belong into the pool, where they can have snapshots. Null leaves them where
    /// they are.</summary>
    public bool? InPool { get; init; }

    /// <summary>The directory at which another node's files are mounted already, or null for those of this machine.
    /// </summary>
    public string? MountedAt { get; init; }

    /// <summary>If true, a new volume stays empty. By default it gets the files that the image has at the same
    /// path.</summary>
    public bool IsLeftEmpty { get; init; }

    /// <summary>The owner of a new volume's top directory. Null takes that of the image's directory, or root.</summary>
    public (uint Uid, uint Gid)? NewOwner { get; init; }
}
