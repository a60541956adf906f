using System.Text;

namespace Orchestrator.Linux;

/// <summary>The calls of btrfs for subvolumes. Containers may be frozen during them, so no program is
/// started.</summary>
public static unsafe class Btrfs
{
    private const long Magic = 0x9123683E, ReadOnlyFlag = 2;
    private const uint CreateCall = 0x5000940E, SnapshotCall = 0x50009417, DestroyCall = 0x5000940F;
    private const uint ResizeCall = 0x50009403, InfoCall = 0x81F8943C, SyncCall = 0x9408;
    private const uint ChildrenCall = 0xD000943D, ChildNameCall = 0xD000943E, ReceivedCall = 0xC0C89425;

    // These are positions in btrfs_ioctl_vol_args, its second version, and btrfs_ioctl_get_subvol_info_args.
    private const int ArgumentBytes = 4096, NameAt = 8, FlagsAt = 16, SnapshotNameAt = 56;
    private const int WrittenAt = 280, UuidAt = 296, ParentUuidAt = 312, ChangedAt = 344, CreatedAt = 352,
    UuidBytes = 16;
    private const int ReceivedUuidAt = 328;

    // These are positions in btrfs_ioctl_get_subvol_rootref_args and btrfs_ioctl_ino_lookup_user_args.
    private const int ChildrenAt = 8, ChildBytes = 16, ChildCountAt = 4088, ChildNameAt = 16, ChildPathAt = 272;

    public static bool Contains(string directory) =>
        Directory.Exists(directory) && FileSystem.Space(directory).MagicType == Magic;

    public static void CreateSubvolume(string path) => CallParent(CreateCall, "create", path, NameAt, Arguments());

    /// <summary>Deletes a subvolume at once. The kernel frees its room later.</summary>
    public static void DeleteSubvolume(string path) => CallParent(DestroyCall, "delete", path, NameAt, Arguments());

    /// <summary>Makes a snapshot, which is on the disk when the method returns.</summary>
    public static void Snapshot(string source, string target, bool isReadOnly)
    {
        using var opened = FileSystem.Open(source, OpenFlags.Directory | OpenFlags.CloseOnExec);
        var arguments = Arguments();
        BitConverter.TryWriteBytes(arguments, (long)opened.Number());
        BitConverter.TryWriteBytes(arguments.AsSpan(FlagsAt), isReadOnly ? ReadOnlyFlag : 0);
        CallParent(SnapshotCall, "make the snapshot", target, SnapshotNameAt, arguments);
    }

    /// <summary>Returns the relative paths of up to 255 subvolumes in a subvolume, without those within them. A path
    /// is empty if the kernel cannot tell it.</summary>
    public static IReadOnlyList<string> SubvolumesIn(string subvolume)
    {
        var found = Arguments();
        try
        {
            Call(ChildrenCall, "find subvolumes in", subvolume, found);
        }
        catch (LinuxException e) when (e.Errno == Errno.EOVERFLOW)
        {
            // There are more, and the kernel has returned the first ones.
        }
        return [.. found[ChildrenAt..].Chunk(ChildBytes).Take(found[ChildCountAt]).Select(c => PathOf(subvolume, c))];
    }

    /// <summary>Returns the id of a subvolume, and the id that it had at its first sender if it was received.</summary>
    public static (Guid Own, Guid Received) UuidsOf(string subvolume)
    {
        var info = Call(InfoCall, "examine", subvolume, Arguments());
        return (new Guid(info.AsSpan(UuidAt, UuidBytes)), new Guid(info.AsSpan(ReceivedUuidAt, UuidBytes)));
    }

    /// <summary>Lets a writable subvolume stand for the one with this id in <c>btrfs receive</c>.</summary>
    public static void MarkReceived(string subvolume, Guid uuid)
    {
        var arguments = Arguments();
        uuid.TryWriteBytes(arguments);
        Call(ReceivedCall, "mark", subvolume, arguments);
    }

    /// <summary>Returns whether the snapshot was made of the subvolume, which has not changed since. Writes that are
    /// still in the page cache count only after <see cref="Sync"/>.</summary>
    public static bool IsUnchanged(string subvolume, string snapshot)
    {
        var (live, kept) = (Call(InfoCall, "examine", subvolume, Arguments()), Arguments());
        Call(InfoCall, "examine", snapshot, kept);
        return live.AsSpan(UuidAt, UuidBytes).SequenceEqual(kept.AsSpan(ParentUuidAt, UuidBytes))
            && BitConverter.ToUInt64(live, ChangedAt) <= BitConverter.ToUInt64(kept, CreatedAt);
    }

    /// <summary>Marks the subvolumes as changed that were written after their last snapshot. After a power loss, the
    /// kernel restores flushed writes from its log, but does not count them for <see cref="IsUnchanged"/>.</summary>
    public static void NoteRestoredWrites(IEnumerable<string> subvolumes, IEnumerable<string> snapshots)
    {
        var taken = snapshots.Select(snapshot => Call(InfoCall, "examine", snapshot, Arguments())).ToLookup(
            info => new Guid(info.AsSpan(ParentUuidAt, UuidBytes)), info => BitConverter.ToUInt64(info, CreatedAt));
        foreach (var subvolume in subvolumes)
        {
            var info = Call(InfoCall, "examine", subvolume, Arguments());
            if (taken[new(info.AsSpan(UuidAt, UuidBytes))].All(at => at < BitConverter.ToUInt64(info, WrittenAt)))
                File.SetUnixFileMode(subvolume, File.GetUnixFileMode(subvolume));
        }
    }

    /// <summary>Flushes the file system, and lets the kernel free the room of deleted subvolumes.</summary>
    public static void Sync(string directory) => Call(SyncCall, "flush", directory, Arguments());

    /// <summary>Extends the file system to the size of its device.</summary>
    public static void Grow(string directory)
    {
        var arguments = Arguments();
        "max"u8.CopyTo(arguments.AsSpan(NameAt));
        Call(ResizeCall, "extend", directory, arguments);
    }

    private static byte[] Arguments() => new byte[ArgumentBytes];

    // The kernel lists the id of a subvolume before that of its directory, but this call takes the directory first.
    private static string PathOf(string parent, byte[] ids)
    {
        var arguments = Arguments();
        ids.AsSpan(sizeof(long)).CopyTo(arguments);
        ids.AsSpan(0, sizeof(long)).CopyTo(arguments.AsSpan(sizeof(long)));
        try
        {
            Call(ChildNameCall, "name a subvolume in", parent, arguments);
            return TextOf(arguments.AsSpan(ChildPathAt)) + TextOf(arguments.AsSpan(ChildNameAt..ChildPathAt));
        }
        catch (LinuxException)
        {
            return "";
        }
    }

    private static string TextOf(ReadOnlySpan<byte> field) =>
        Encoding.UTF8.GetString(field.IndexOf((byte)0) is >= 0 and var end ? field[..end] : field);

    private static void CallParent(uint request, string verb, string path, int nameAt, byte[] arguments)
    {
        Encoding.UTF8.GetBytes(Path.GetFileName(path), arguments.AsSpan(nameAt..^1));
        Call(request, $"{verb} {Path.GetFileName(path)} in", Path.GetDirectoryName(path)!, arguments);
    }

    private static byte[] Call(uint request, string verb, string directory, byte[] arguments)
    {
        var what = $"{verb} {directory}";
        using var opened = FileSystem.Open(directory, OpenFlags.Directory | OpenFlags.CloseOnExec);
        fixed (byte* pointer = arguments)
            Libc.Check(Libc.ioctl(opened.Number(), request, pointer), what);
        return arguments;
    }
}
