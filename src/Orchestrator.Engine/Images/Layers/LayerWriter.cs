using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Images.Layers;

/// <summary>Writes a directory as a layer's tar, the reverse of <see cref="LayerUnpacker"/>. Names are sorted, so that
/// equal trees give equal tars. Files are opened by descriptors, because a container may change them
/// meanwhile.</summary>
internal sealed class LayerWriter
{
    private const string OverlayAttributes = "trusted.overlay.", OpaqueAttribute = "trusted.overlay.opaque";
    private const uint UsualRootMode = 0x1ED;

    // The greatest depth of a tree. Each level needs a descriptor and space on the stack, and a program in a container
    // could otherwise exhaust them.
    private const int DepthMax = 1000;

    private static readonly Comparer<byte[]> s_order =
        Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    private readonly TarWriter _tar;
    private readonly bool _isLayer;
    private readonly CancellationToken _cancellation;
    private readonly Dictionary<(ulong Device, ulong Inode), byte[]> _linked = [];
    private readonly byte[] _buffer = new byte[1 << 17];

    private LayerWriter(Stream to, bool isLayer, CancellationToken cancellation, IdRange ids = default) =>
        (_tar, _isLayer, _cancellation) = (new TarWriter(to) { Ids = ids }, isLayer, cancellation);

    /// <summary>Writes an upper directory of overlayfs. Its marks for deleted files and opaque directories become those
    /// of image layers.</summary>
    /// <exception cref="InvalidDataException">A layer cannot contain a file; the message names it.</exception>
    public static void WriteLayer(string directory, Stream to, CancellationToken cancellation)
    {
        using var root = ByteDirectory.Open(directory);
        new LayerWriter(to, isLayer: true, cancellation).Write(root);
    }

    /// <summary>Writes the files that a container sees. If something is mounted on a directory or file, the tar has it
    /// as an empty one.</summary>
    /// <inheritdoc cref="WriteLayer"/>
    public static void WriteTree(
        SafeFileHandle directory, Stream to, CancellationToken cancellation, IdRange ids = default)
    {
        using var root = ByteDirectory.Open(directory);
        new LayerWriter(to, isLayer: false, cancellation, ids).Write(root);
    }

    private void Write(ByteDirectory root)
    {
        // Write an entry for the root directory only if it has unusual attributes. Otherwise it gets the usual ones
        // when the layer is unpacked.
        byte[] self = [(byte)'.'];
        if (root.Status(self) is { } status && status is not { Permissions: UsualRootMode, Uid: 0, Gid: 0 })
            _tar.Add(Entry(TarEntryKind.Directory, self, status, ReadAttributes(root, self, [])));
        AddContent(root, [], 0);
        _tar.Finish();
    }

    private void AddContent(ByteDirectory directory, byte[] path, int depth)
    {
        if (depth > DepthMax)
            throw Refused(path, $"it is more than {DepthMax} directories deep");
        foreach (var name in directory.List().Order(s_order))
        {
            _cancellation.ThrowIfCancellationRequested();
            if (directory.Status(name) is { } status)
                Add(directory, name, path.Length == 0 ? name : [.. path, (byte)'/', .. name], status, depth);
        }
    }

    private void Add(ByteDirectory parent, byte[] name, byte[] path, FileStatus status, int depth)
    {
        if (_isLayer && status is { Kind: FileKind.CharacterDevice, DeviceOfNode: 0 })
            _tar.Add(Mark([.. path.AsSpan(0, path.Length - name.Length), .. ".wh."u8, .. name]));
        else if (_isLayer && name.AsSpan().StartsWith(".wh."u8))
            throw Refused(path, "names that begin with .wh. mark deleted files in a layer; rename or remove the file");
        else if (status.Kind == FileKind.Directory)
            AddDirectory(parent, name, path, status, depth);
        // Sockets are left out, because they are useless without their program.
        else if (status.Kind != FileKind.Socket && !TryAddHardLink(path, status))
            AddFile(parent, name, path, status);
    }

    private bool TryAddHardLink(byte[] path, FileStatus status)
    {
        if (status.Links < 2 || _linked.TryAdd((status.Device, status.Inode), path))
            return false;
        _tar.Add(Entry(TarEntryKind.HardLink, path, status, [], _linked[(status.Device, status.Inode)]));
        return true;
    }

    private void AddDirectory(ByteDirectory parent, byte[] name, byte[] path, FileStatus status, int depth)
    {
        using var handle = parent.OpenOwn(name, FileKind.Directory, out var errno);
        if (handle is null && errno != Errno.EXDEV)
            return;
        _tar.Add(Entry(TarEntryKind.Directory, path, status, ReadAttributes(parent, name, path)));
        if (handle is null)
            return;
        if (_isLayer && parent.Attribute(name, OpaqueAttribute) is [(byte)'y'])
            _tar.Add(Mark([.. path, .. "/.wh..wh..opq"u8]));
        using var directory = ByteDirectory.Open(handle);
        AddContent(directory, path, depth + 1);
    }

    private void AddFile(ByteDirectory parent, byte[] name, byte[] path, FileStatus status)
    {
        switch (status.Kind)
        {
            case FileKind.Regular:
                AddRegular(parent, name, path, status);
                break;
            case FileKind.SymbolicLink:
                var target = parent.ReadLink(name);
                _tar.Add(Entry(TarEntryKind.SymbolicLink, path, status, ReadAttributes(parent, name, path), target));
                break;
            case FileKind.Fifo:
                _tar.Add(Entry(TarEntryKind.Fifo, path, status, ReadAttributes(parent, name, path)));
                break;
            default:
                var isBlock = status.Kind == FileKind.BlockDevice;
                var kind = isBlock ? TarEntryKind.BlockDevice : TarEntryKind.CharacterDevice;
                _tar.Add(Entry(kind, path, status, ReadAttributes(parent, name, path)));
                break;
        }
    }

    private void AddRegular(ByteDirectory parent, byte[] name, byte[] path, FileStatus status)
    {
        using var file = parent.OpenOwn(name, FileKind.Regular, out var errno);
        if (file is null && errno != Errno.EXDEV)
        {
            // The file was deleted before it could be written. Forget it, so that no later entry becomes a hard link to
            // it.
            _linked.Remove((status.Device, status.Inode));
            return;
        }
        // Read the size and the mode from the opened file. A program may have put another file in its place since
        // the directory was listed.
        var opened = file is null ? status with { Size = 0 } : FileSystem.Status(file);
        if (opened.Kind != FileKind.Regular)
            return;
        _tar.Add(Entry(TarEntryKind.Regular, path, opened, ReadAttributes(parent, name, path)));
        if (file is not null)
            CopyData(file, (long)opened.Size);
    }

    /// <summary>Copies exactly the given number of bytes, because the tar entry already states this size. If a running
    /// program shortens the file meanwhile, zeros are written for the rest.</summary>
    private void CopyData(SafeFileHandle file, long size)
    {
        for (long at = 0; at < size;)
        {
            _cancellation.ThrowIfCancellationRequested();
            var piece = _buffer.AsSpan(0, (int)Math.Min(_buffer.Length, size - at));
            var read = RandomAccess.Read(file, piece, at);
            if (read == 0)
                piece.Clear();
            else
                piece = piece[..read];
            _tar.WriteData(piece);
            at += piece.Length;
        }
    }

    private List<(string, byte[])> ReadAttributes(ByteDirectory parent, byte[] name, byte[] path)
    {
        var attributes = new List<(string, byte[])>();
        foreach (var attribute in parent.AttributeNames(name))
        {
            // With these optional features of overlayfs, the data of the file is still in a lower layer.
            if (_isLayer && attribute is OverlayAttributes + "redirect" or OverlayAttributes + "metacopy")
                throw Refused(path, $"overlayfs has changed only its name or attributes, and the layer lacks its data "
                    + "(turn off the options redirect_dir and metacopy of the kernel module overlay)");
            if (ExtendedAttributes.IsContent(attribute) && parent.Attribute(name, attribute) is { } value)
                attributes.Add((attribute, value));
        }
        return attributes;
    }

    private static TarEntry Entry(
        TarEntryKind kind, byte[] path, FileStatus status, IReadOnlyList<(string, byte[])> attributes,
        byte[]? linkName = null) => new()
        {
            Kind = kind,
            Name = path,
            LinkName = linkName ?? [],
            Mode = status.Permissions,
            Uid = status.Uid,
            Gid = status.Gid,
            ModifiedSeconds = status.ModifiedSeconds,
            ModifiedNanoseconds = status.ModifiedNanoseconds,
            Size = kind == TarEntryKind.Regular ? (long)status.Size : 0,
            DeviceMajor = FileSystem.MajorOf(status.DeviceOfNode),
            DeviceMinor = FileSystem.MinorOf(status.DeviceOfNode),
            ExtendedAttributes = attributes,
        };

    /// <summary>Returns the entry for a whiteout: an empty file, whose name says what the layer deletes.</summary>
    private static TarEntry Mark(byte[] path) => Entry(TarEntryKind.Regular, path, default, []);

    private static InvalidDataException Refused(byte[] path, string why) =>
        new($"file \"/{Encoding.UTF8.GetString(path)}\": {why}");
}
