using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Images.Layers;

/// <summary>Hashes the names, owners, modes, sizes and times of all files in an unpacked layer. A layer has the same
/// hash whenever it is unpacked.</summary>
internal sealed class TreeHash : IDisposable
{
    private static readonly Comparer<byte[]> s_order =
        Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    // The kernel leaves these on the result of a build's step. They change no file, and no blob has them.
    private static readonly string[] OverlayNotes =
        ["trusted.overlay.origin", "trusted.overlay.impure", "trusted.overlay.uuid"];

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _buffer = new byte[1 << 17];
    private readonly bool _withContent;
    private readonly CancellationToken _cancellation;

    private TreeHash(bool withContent, CancellationToken cancellation) =>
        (_withContent, _cancellation) = (withContent, cancellation);

    /// <param name="directory">The unpacked layer.</param>
    /// <param name="withContent">True if the content and the attributes of all files are hashed, too.</param>
    /// <param name="cancellation">Stops the work.</param>
    public static byte[] Of(string directory, bool withContent, CancellationToken cancellation)
    {
        using var tree = new TreeHash(withContent, cancellation);
        using var root = ByteDirectory.Open(directory);
        tree.Add(root, "."u8.ToArray());
        tree.AddContent(root);
        return tree._hash.GetHashAndReset();
    }

    public void Dispose() => _hash.Dispose();

    private void AddContent(ByteDirectory directory)
    {
        var names = directory.List();
        Add(names.Count);
        foreach (var name in names.Order(s_order))
        {
            _cancellation.ThrowIfCancellationRequested();
            if (Add(directory, name) != FileKind.Directory)
                continue;
            using var handle = directory.OpenOwn(name, FileKind.Directory, out _);
            if (handle is null)
                continue;
            using var inner = ByteDirectory.Open(handle);
            AddContent(inner);
        }
    }

    private FileKind? Add(ByteDirectory directory, byte[] name)
    {
        if (directory.Status(name) is not { } status)
            return null;
        Add(name);
        // A build and an unpacking give a whiteout different modes. The stored hashes without content include the mode.
        if (_withContent && status is { Kind: FileKind.CharacterDevice, DeviceOfNode: 0 })
            status = status with { Permissions = 0 };
        foreach (var value in new[] { (long)status.Kind, status.Permissions, status.Uid, status.Gid })
            Add(value);
        Add((long)status.DeviceOfNode);
        // Leave out the times of directories and whiteouts. They can differ each time the layer is unpacked, because
        // the tar may not state them.
        if (status.Kind is FileKind.Regular or FileKind.SymbolicLink)
            Add(status.ModifiedSeconds);
        if (status.Kind == FileKind.SymbolicLink)
            Add(directory.ReadLink(name));
        if (status.Kind == FileKind.Regular)
            Add((long)status.Size);
        if (_withContent)
            AddData(directory, name, status.Kind);
        return status.Kind;
    }

    private void AddData(ByteDirectory directory, byte[] name, FileKind kind)
    {
        foreach (var attribute in directory.AttributeNames(name).Except(OverlayNotes).Order(StringComparer.Ordinal))
        {
            Add(System.Text.Encoding.UTF8.GetBytes(attribute));
            Add(directory.Attribute(name, attribute) ?? []);
        }
        if (kind != FileKind.Regular)
            return;
        using var file = directory.OpenOwn(name, FileKind.Regular, out _);
        if (file is not null)
            AddFile(file);
    }

    private void AddFile(SafeFileHandle file)
    {
        long at = 0;
        for (int read; (read = RandomAccess.Read(file, _buffer, at)) > 0; at += read)
        {
            _cancellation.ThrowIfCancellationRequested();
            _hash.AppendData(_buffer, 0, read);
        }
    }

    private void Add(byte[] text)
    {
        Add(text.Length);
        _hash.AppendData(text);
    }

    private void Add(long value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        _hash.AppendData(bytes);
    }
}
