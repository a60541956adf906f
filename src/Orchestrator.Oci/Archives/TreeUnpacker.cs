using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;

namespace Orchestrator.Oci.Archives;

/// <summary>Unpacks a tar into a directory. A hostile program may replace files by links meanwhile, so owners and modes
/// are set by descriptors.</summary>
[SupportedOSPlatform("linux")]
public sealed class TreeUnpacker(ByteDirectory root, UnpackOptions options, CancellationToken cancellation)
{
    private const uint NewDirectory = 0x1ed;
    private const int HoleBytes = 64 * 1024;

    private readonly List<(string Path, TarEntry Entry)> _directories = [];
    private bool? _hasName;

    public long Entries { get; private set; }

    /// <summary>The total size of all files so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns the parts of an entry's path.</summary>
    /// <exception cref="IOException">The path leads out of the directory.</exception>
    public static string[] PartsOf(byte[] path)
    {
        string[] parts = [.. ByteName.FromBytes(path).Split('/').Where(part => part is not ("" or "."))];
        TreePacker.CheckLength(string.Join('/', parts));
        return !parts.Contains("..") ? parts
            : throw new IOException(
                $"entry \"{System.Text.Encoding.UTF8.GetString(path)}\" leads out of the directory");
    }

    /// <exception cref="InvalidDataException">The stream is no tar.</exception>
    /// <exception cref="IOException">An entry cannot be written.</exception>
    public void Unpack(Stream tar)
    {
        var reader = new TarReader(tar);
        while (reader.Next() is { } entry)
            if (options.Accepts(entry))
                Unpack(entry, reader);
        // Directories come last, because their content would change their times and inherit their access lists.
        foreach (var (path, entry) in Enumerable.Reverse(_directories))
            CompleteDirectory(path, entry);
        // A sender may write more after the end of the tar, and would otherwise wait for ever.
        reader.DrainStream();
    }

    private void Unpack(TarEntry entry, TarReader reader)
    {
        cancellation.ThrowIfCancellationRequested();
        Entries++;
        var path = PathOf(entry.Name);
        if (path.Length == 0)
        {
            if (options.IsWhole && entry.Kind == TarEntryKind.Directory)
                _directories.Add((".", entry));
            return;
        }
        var (above, last) = ByteName.Split(path);
        using var parent = OpenDirectory(above);
        var name = ByteName.ToBytes(last);
        var isDirectory = parent.Status(name)?.Kind == FileKind.Directory;
        if (isDirectory && entry.Kind != TarEntryKind.Directory)
            throw new IOException($"\"{ByteName.ToText(path)}\" is a directory, and a file in what is copied");
        if (!isDirectory)
            parent.Remove(name);
        if (!isDirectory && !TryCreate(parent, name, entry, reader))
            throw new LinuxException(Errno.EEXIST, $"create {entry.DisplayName}");
        if (entry.Kind == TarEntryKind.Directory && (options.IsWhole || !isDirectory))
            _directories.Add((path, entry));
    }

    private bool TryCreate(ByteDirectory parent, byte[] name, TarEntry entry, TarReader reader) => entry.Kind switch
    {
        TarEntryKind.Directory => Create(() => parent.TryMakeDirectory(name, NewDirectory)),
        TarEntryKind.Regular => TryCreateFile(parent, name, entry, reader),
        TarEntryKind.HardLink => TryCreateHardLink(parent, name, entry),
        TarEntryKind.SymbolicLink => TryCreateSymbolicLink(parent, name, entry),
        TarEntryKind.Fifo => TryCreateFifo(parent, name, entry),
        _ when options.IsWhole => TryCreateDevice(parent, name, entry),
        _ => throw new IOException(
            $"entry \"{entry.DisplayName}\" is a {entry.Kind}; files, directories and links can be copied"),
    };

    private bool TryCreateFile(ByteDirectory parent, byte[] name, TarEntry entry, TarReader reader)
    {
        using var file = Create(() => parent.TryCreateFile(name));
        if (file is null)
            return false;
        foreach (var (offset, length) in entry.SparseMap ?? [(0, entry.Size)])
            WriteContent(file, reader, offset, offset + length);
        ByteDirectory.SetSize(file, entry.Size);
        Bytes += entry.Size;
        Complete(file, parent, name, entry);
        return true;
    }

    private void WriteContent(SafeFileHandle file, TarReader reader, long offset, long end)
    {
        while (offset < end)
        {
            cancellation.ThrowIfCancellationRequested();
            var data = reader.ReadData(Math.Min(end - offset, HoleBytes - (offset % HoleBytes)));
            if (!options.IsWhole || data.ContainsAnyExcept((byte)0))
                ByteDirectory.Write(file, data, offset);
            offset += data.Length;
        }
    }

    private bool TryCreateHardLink(ByteDirectory parent, byte[] name, TarEntry entry)
    {
        var (above, target) = ByteName.Split(PathOf(entry.LinkName));
        if (target.Length == 0)
            throw new IOException($"entry \"{entry.DisplayName}\" is a link without a target");
        using var from = OpenDirectory(above);
        return Create(() => parent.TryMakeHardLink(name, from, ByteName.ToBytes(target)));
    }

    private bool TryCreateSymbolicLink(ByteDirectory parent, byte[] name, TarEntry entry)
    {
        if (!Create(() => parent.TryMakeSymbolicLink(name, entry.LinkName)))
            return false;
        if (options.KeepsOwners)
            parent.SetOwner(name, UidOf(entry), GidOf(entry));
        parent.SetModifiedTime(name, options.ModifiedSeconds ?? entry.ModifiedSeconds, entry.ModifiedNanoseconds);
        return true;
    }

    private bool TryCreateFifo(ByteDirectory parent, byte[] name, TarEntry entry)
    {
        var isMade = Create(() => parent.TryMakeNode(name, FileKind.Fifo));
        using var fifo = isMade ? parent.Below(name, FileKind.Fifo) : null;
        if (fifo is not null)
            Complete(fifo, parent, name, entry);
        return fifo is not null;
    }

    // Opening a device has effects, so its mode is set by its name. No container sees a whole tree while it is written.
    private bool TryCreateDevice(ByteDirectory parent, byte[] name, TarEntry entry)
    {
        var kind = entry.Kind == TarEntryKind.BlockDevice ? FileKind.BlockDevice : FileKind.CharacterDevice;
        if (!parent.TryMakeNode(name, kind, FileSystem.DeviceNumber(entry.DeviceMajor, entry.DeviceMinor)))
            return false;
        parent.SetOwner(name, UidOf(entry), GidOf(entry));
        parent.SetMode(name, entry.Mode);
        return true;
    }

    private T Create<T>(Func<T> create) => options.Ids.CreateAsRoot(create);

    private uint UidOf(TarEntry entry) => options.Ids.ToOutside(options.Owner?.Uid ?? entry.Uid);

    private uint GidOf(TarEntry entry) => options.Ids.ToOutside(options.Owner?.Gid ?? entry.Gid);

    private void CompleteDirectory(string path, TarEntry entry)
    {
        using var directory = OpenDirectory(path);
        using var handle = directory.Below("."u8, FileKind.Directory)!;
        if (options.IsWhole)
            foreach (var attribute in directory.AttributeNames("."u8).Where(ExtendedAttributes.IsContent))
                ExtendedAttributes.Remove($"/proc/self/fd/{handle.DangerousGetHandle()}/.", attribute);
        Complete(handle, directory, "."u8, entry);
    }

    // The owner comes first, because its change clears the set-uid bit and the capabilities of a program.
    private void Complete(SafeFileHandle made, ByteDirectory parent, ReadOnlySpan<byte> name, TarEntry entry)
    {
        if (options.KeepsOwners)
            FileSystem.ChangeOwner(made, UidOf(entry), GidOf(entry));
        parent.SetModifiedTime(name, options.ModifiedSeconds ?? entry.ModifiedSeconds, entry.ModifiedNanoseconds);
        File.SetUnixFileMode(made, (UnixFileMode)(entry.Mode & options.ModeMask));
        var decoded = entry.ExtendedAttributes.Select(each => (AttributeRecords.DecodeName(each.Name), each.Value));
        var attributes = options.IsWhole ? decoded.Concat(entry.EncodedAttributes) : [];
        foreach (var (attribute, value) in attributes)
            if (ExtendedAttributes.IsContent(attribute) && !parent.SetAttribute(name, attribute, value))
                throw new IOException($"the file system cannot store the attribute {attribute} of {entry.DisplayName}");
    }

    // A tar may lack the entries of directories. Some programs write none, and a copy of a volume in use may miss one.
    private ByteDirectory OpenDirectory(string path)
    {
        if ((options.IsWhole || options.FollowsLinks) && path.Length > 0 && Find(path) is var found)
        {
            if (found is not null)
                return found;
            using var above = OpenDirectory(ByteName.Split(path).Parent);
            Create(() => above.TryMakeDirectory(ByteName.ToBytes(ByteName.Split(path).Name), NewDirectory));
        }
        return Find(path) ?? throw new IOException(options.FollowsLinks ? $"{ByteName.ToText(path)} is no directory"
            : $"{ByteName.ToText(path)} is a symbolic link or no directory, and nothing is written through links");
    }

    private ByteDirectory? Find(string path)
    {
        if (options.FollowsLinks || path.Length == 0)
            return root.Enter(ByteName.ToBytes(path), out _);
        using var handle = root.Below(ByteName.ToBytes(path), FileKind.Directory);
        return handle is null ? null : ByteDirectory.Open(handle);
    }

    private string PathOf(byte[] name)
    {
        var parts = PartsOf(name);
        // An archive that begins with "." has the content of a directory, and no name that could be replaced.
        _hasName ??= parts.Length > 0;
        return string.Join('/', options.Name is null ? parts : [options.Name, .. parts.Skip(_hasName.Value ? 1 : 0)]);
    }
}
