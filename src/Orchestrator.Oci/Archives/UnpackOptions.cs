namespace Orchestrator.Oci.Archives;

/// <summary>The settings of a <see cref="TreeUnpacker"/>.</summary>
public sealed record UnpackOptions
{
    /// <summary>The new name of the first part of each path, in the form of <see cref="Linux.ByteName"/>. With null,
    /// all names stay.</summary>
    public string? Name { get; init; }

    /// <summary>If false, new files belong to the user of this process.</summary>
    public bool KeepsOwners { get; init; }

    /// <summary>The owner that all files get in place of their own. It needs <see cref="KeepsOwners"/>.</summary>
    public (uint Uid, uint Gid)? Owner { get; init; }

    /// <summary>The ids of the container that gets the files. All owners are meant as it sees them.</summary>
    public Linux.IdRange Ids { get; init; }

    /// <summary>The bits of a mode that are applied.</summary>
    public uint ModeMask { get; init; } = 0xfff;

    /// <summary>The time that all files get in place of their own, in seconds since 1970.</summary>
    public long? ModifiedSeconds { get; init; }

    /// <summary>If true, devices, extended attributes and the attributes of existing directories are restored, too.
    /// Missing directories are created, and blocks of zeros become holes.</summary>
    public bool IsWhole { get; init; }

    /// <summary>If false, a link in the path of an entry is an error. Otherwise it is resolved inside the
    /// directory.</summary>
    public bool FollowsLinks { get; init; } = true;

    /// <summary>Returns whether an entry is unpacked. It may throw to refuse the archive.</summary>
    public Func<TarEntry, bool> Accepts { get; init; } = _ => true;
}
