namespace Orchestrator.Oci.Archives;

/// <summary>The part of an entry's owner and mode that somebody has set on purpose. The rest is an accident of the
/// checkout, which only the client can tell. So the client marks the entries of a project's tar.</summary>
/// <param name="Uid">The chosen owner, if any.</param>
/// <param name="Gid">The chosen group, if any.</param>
/// <param name="Mode">The permissions that the entry must have at least.</param>
public sealed record ChosenAccess(uint? Uid, uint? Gid, uint Mode)
{
    private const uint OwnerMark = 1, GroupMark = 2, OpenMark = 4;
    private const uint AllBits = 0x1ff, GroupBits = 0x38, GroupWrites = 0x10;

    /// <summary>Marks a file or a directory. The mark is its device number, which is otherwise unused. A PAX record
    /// would add 1 KiB to each entry, and so bring a project closer to its limits.</summary>
    public static TarEntry Mark(TarEntry entry, bool hasOwner, bool hasGroup, bool isOpenToAll) => !CanHaveMark(entry)
        ? entry
        : entry with
        {
            DeviceMinor = (hasOwner ? OwnerMark : 0) | (hasGroup ? GroupMark : 0) | (isOpenToAll ? OpenMark : 0),
        };

    /// <summary>Returns null if the entry has no mark.</summary>
    public static ChosenAccess? Of(TarEntry entry)
    {
        bool Has(uint mark) => (entry.DeviceMinor & mark) != 0;
        var bits = Has(OpenMark) ? AllBits : Has(GroupMark) && (entry.Mode & GroupWrites) != 0 ? GroupBits : 0;
        return !CanHaveMark(entry) || entry.DeviceMinor == 0 ? null
            : new ChosenAccess(Has(OwnerMark) ? entry.Uid : null, Has(GroupMark) ? entry.Gid : null, entry.Mode & bits);
    }

    /// <summary>Returns the files and directories of a tar by their names. The top has the empty name.</summary>
    /// <exception cref="InvalidDataException">The archive is malformed.</exception>
    public static IEnumerable<(string Name, TarEntry Entry, ChosenAccess? Chosen)> List(byte[] tar)
    {
        var reader = new TarReader(new MemoryStream(tar));
        while (reader.Next() is { } entry)
            if (CanHaveMark(entry))
                yield return (ArchiveListing.NameOf(entry), entry, Of(entry));
    }

    private static bool CanHaveMark(TarEntry entry) => entry.Kind is TarEntryKind.Regular or TarEntryKind.Directory;
}
