using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;

namespace Orchestrator.Oci.Archives;

/// <summary>Writes files and directories into a tar. It opens them by descriptors, so that links cannot lead out of
/// their directory. Names and paths are in the form of <see cref="ByteName"/>.</summary>
/// <param name="tar">Receives the entries.</param>
/// <param name="cancellation">Cancels the work.</param>
[SupportedOSPlatform("linux")]
public sealed class TreePacker(TarWriter tar, CancellationToken cancellation)
{
    // The kernel opens no longer path, so an archive with one could not be unpacked.
    private const int PathBytesMost = 4095;

    // Readers keep the ranges of a sparse file in memory.
    private const int RangeLimit = 200_000;

    private readonly Dictionary<(ulong Device, ulong Inode), string> _linked = [];
    private readonly byte[] _buffer = new byte[1 << 17];

    /// <summary>If true, extended attributes and hard links are written, too, and holes are left out.</summary>
    public bool IsWhole { get; init; }

    public long Entries { get; private set; }

    /// <summary>The total size of all files so far.</summary>
    public long Bytes { get; private set; }

    /// <exception cref="IOException">The path is too long for an archive.</exception>
    public static void CheckLength(string path)
    {
        if (path.Length > PathBytesMost)
            throw new IOException($"the path {ByteName.ToText(path[..100])}... has more than {PathBytesMost} bytes");
    }

    /// <summary>Adds a file, or a directory with its content. Sockets are left out, because they are useless without
    /// their program.</summary>
    /// <returns>False if the name does not exist, or has just become another kind of file.</returns>
    public bool TryAdd(ByteDirectory parent, string name, string path)
    {
        var bytes = ByteName.ToBytes(name);
        if (parent.Status(bytes) is not { } status)
            return false;
        if (status.Kind is FileKind.Directory or FileKind.Regular)
        {
            using var opened = parent.Below(bytes, status.Kind);
            return opened is not null && TryAddOpened(opened, path, Attributes(parent, bytes));
        }
        if (status.Kind == FileKind.SymbolicLink)
            Write(TarEntryKind.SymbolicLink, path, status, parent.ReadLink(bytes));
        else if (status.Kind != FileKind.Socket)
            Write(NodeKind(status.Kind), path, status);
        return true;
    }

    /// <summary>Adds a file or directory that is open for reading. Returns false for other kinds of files.</summary>
    public bool TryAddOpened(SafeFileHandle opened, string path) => TryAddOpened(opened, path, []);

    public void AddDirectory(ByteDirectory directory, string path)
    {
        AddDirectoryItself(directory, path);
        foreach (var name in directory.List().Select(n => ByteName.FromBytes(n)).Order(StringComparer.Ordinal))
            TryAdd(directory, name, $"{path}/{name}");
    }

    /// <summary>Adds a directory without its content.</summary>
    public void AddDirectoryItself(ByteDirectory directory, string path) => Write(
        TarEntryKind.Directory, path, directory.Status("."u8) ?? throw new LinuxException(Errno.ENOENT, path),
        attributes: Attributes(directory, "."u8));

    private bool TryAddOpened(SafeFileHandle opened, string path, List<(string, byte[])> attributes)
    {
        var status = FileSystem.Status(opened);
        if (status.Kind == FileKind.Directory)
            using (var directory = ByteDirectory.Open(opened))
                AddDirectory(directory, path);
        else if (status.Kind != FileKind.Regular)
            return false;
        else if (IsWhole && status.Links > 1 && !_linked.TryAdd((status.Device, status.Inode), path))
            Write(TarEntryKind.HardLink, path, status, ByteName.ToBytes(_linked[(status.Device, status.Inode)]));
        else
            WriteFile(opened, EntryOf(TarEntryKind.Regular, path, status, attributes: attributes), status);
        return true;
    }

    private void WriteFile(SafeFileHandle file, TarEntry entry, FileStatus status)
    {
        var mayHaveHoles = IsWhole && status.AllocatedBytes < status.Size;
        var ranges = mayHaveHoles ? SparseFile.FindData(file, entry.Size, RangeLimit) : [(0, entry.Size)];
        var (stored, map) = ranges.Sum(range => range.Length) < entry.Size
            ? SparseEntry.Of(entry, ranges) : (entry, []);
        tar.Add(stored);
        tar.WriteData(map);
        foreach (var (offset, length) in ranges)
            WriteContent(file, offset, offset + length);
        Bytes += entry.Size;
    }

    // A tar names the length before the content, and a program may change the file meanwhile. So additional bytes are
    // cut off, and missing ones become zeros.
    private void WriteContent(SafeFileHandle file, long offset, long end)
    {
        while (offset < end)
        {
            cancellation.ThrowIfCancellationRequested();
            var wanted = _buffer.AsSpan(0, (int)Math.Min(_buffer.Length, end - offset));
            var count = RandomAccess.Read(file, wanted, offset);
            if (count == 0)
                wanted.Clear();
            count = count == 0 ? wanted.Length : count;
            tar.WriteData(wanted[..count]);
            offset += count;
        }
    }

    private void Write(
        TarEntryKind kind, string path, FileStatus status, byte[]? link = null,
        List<(string, byte[])>? attributes = null) => tar.Add(EntryOf(kind, path, status, link, attributes));

    private TarEntry EntryOf(
        TarEntryKind kind, string path, FileStatus status, byte[]? link = null,
        List<(string, byte[])>? attributes = null)
    {
        cancellation.ThrowIfCancellationRequested();
        CheckLength(path);
        var name = ByteName.ToBytes(path);
        Entries++;
        return WithAttributes(attributes ?? [], new TarEntry
        {
            Kind = kind, Name = name, LinkName = link ?? [], Mode = status.Permissions & 0xfff,
            Uid = status.Uid, Gid = status.Gid, Size = (long)status.Size,
            ModifiedSeconds = status.ModifiedSeconds, ModifiedNanoseconds = status.ModifiedNanoseconds,
            DeviceMajor = FileSystem.MajorOf(status.DeviceOfNode),
            DeviceMinor = FileSystem.MinorOf(status.DeviceOfNode),
        });
    }

    private static TarEntry WithAttributes(List<(string Name, byte[] Value)> attributes, TarEntry entry)
    {
        if (attributes.Count == 0)
            return entry;
        return entry with
        {
            ExtendedAttributes = attributes.ConvertAll(each => (AttributeRecords.EncodeName(each.Name), each.Value)),
            FurtherRecords = [.. AttributeRecords.OfAccessLists(attributes)],
        };
    }

    private List<(string, byte[])> Attributes(ByteDirectory parent, ReadOnlySpan<byte> name)
    {
        var all = new List<(string, byte[])>();
        foreach (var attribute in IsWhole ? parent.AttributeNames(name).Where(ExtendedAttributes.IsContent) : [])
            if (parent.Attribute(name, attribute) is { } value)
                all.Add((attribute, value));
        return all;
    }

    private static TarEntryKind NodeKind(FileKind kind) => kind switch
    {
        FileKind.BlockDevice => TarEntryKind.BlockDevice,
        FileKind.CharacterDevice => TarEntryKind.CharacterDevice,
        _ => TarEntryKind.Fifo,
    };
}
