using System.Text;

namespace Orchestrator.Oci.Archives;

public enum TarEntryKind
{
    Regular,
    HardLink,
    SymbolicLink,
    CharacterDevice,
    BlockDevice,
    Directory,
    Fifo,
}

/// <summary>An entry of a tar archive. Names are bytes, because they need not be UTF-8.</summary>
public sealed record TarEntry
{
    public required TarEntryKind Kind { get; init; }

    public required byte[] Name { get; init; }

    /// <summary>The target of a link.</summary>
    public required byte[] LinkName { get; init; }

    /// <summary>The permissions, with the set-id and sticky bits.</summary>
    public required uint Mode { get; init; }

    public required uint Uid { get; init; }

    public required uint Gid { get; init; }

    public required long ModifiedSeconds { get; init; }

    public uint ModifiedNanoseconds { get; init; }

    /// <summary>The file's size. For a sparse file, this is more than the archive contains.</summary>
    public required long Size { get; init; }

    public uint DeviceMajor { get; init; }

    public uint DeviceMinor { get; init; }

    public IReadOnlyList<(string Name, byte[] Value)> ExtendedAttributes { get; init; } = [];

    /// <summary>Extended attributes in the format of libarchive. Backups from before release 0.3 have them. A
    /// writer ignores them.</summary>
    public IReadOnlyList<(string Name, byte[] Value)> EncodedAttributes { get; init; } = [];

    /// <summary>Records that a writer adds to the PAX header. A reader does not return them.</summary>
    internal IReadOnlyList<(string Key, byte[] Value)> FurtherRecords { get; init; } = [];

    /// <summary>The positions of a sparse file's data in the file, in ascending order; null: the file is not
    /// sparse.</summary>
    public IReadOnlyList<(long Offset, long Length)>? SparseMap { get; init; }

    /// <summary>The name for messages.</summary>
    public string DisplayName => Encoding.UTF8.GetString(Name);
}
