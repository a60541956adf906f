using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Sources;

/// <summary>The files of a directory on this machine. It is not thread-safe.</summary>
/// <param name="root">The directory. This object disposes it.</param>
internal sealed class DirectoryTree(ByteDirectory root) : SourceTree
{
    private readonly Dictionary<string, Digest> _digests = new(StringComparer.Ordinal);
    private ByteDirectory? _parent;
    private string? _parentPath;

    /// <summary>True if the directory is temporary. Its files are then moved into the layer and not copied, which is
    /// faster.</summary>
    public bool IsOwned { get; init; }

    public override SourceFile? Find(string path)
    {
        var (parent, name) = path.Length == 0 ? ("", ".") : ByteName.Split(path);
        var bytes = ByteName.ToBytes(name);
        if (Enter(parent) is not { } directory || directory.Status(bytes) is not { } status)
            return null;
        return new SourceFile
        {
            Path = path,
            Kind = status.Kind,
            Mode = status.Permissions,
            Uid = status.Uid,
            Gid = status.Gid,
            ModifiedSeconds = status.ModifiedSeconds,
            ModifiedNanoseconds = status.ModifiedNanoseconds,
            Size = status.Kind == FileKind.Regular ? (long)status.Size : 0,
            Link = status.Kind == FileKind.SymbolicLink ? ByteName.FromBytes(directory.ReadLink(bytes)) : "",
            DeviceNumber = status.DeviceOfNode,
            Attributes = AttributesOf(directory, bytes),
            Identity = status.Kind != FileKind.Directory && status.Links > 1 ? (status.Device, status.Inode) : null,
        };
    }

    public override IReadOnlyList<string> List(string directory) => Enter(directory) is not { } found ? []
        : [.. found.List().Select(n => ByteName.FromBytes(n)).Order(StringComparer.Ordinal)];

    public override bool TryProvide(SourceFile file, ByteDirectory parent, ReadOnlySpan<byte> name)
    {
        if (IsOwned)
        {
            var (directory, own) = ByteName.Split(file.Path);
            return parent.TryMakeHardLink(name, Enter(directory)!, ByteName.ToBytes(own));
        }
        using var target = parent.TryCreateFile(name);
        if (target is null)
            return false;
        using var source = OpenHandle(file);
        FileCopy.Copy(source, target);
        return true;
    }

    public override Digest DigestOf(SourceFile file)
    {
        if (_digests.TryGetValue(file.Path, out var known))
            return known;
        using var content = Open(file);
        return _digests[file.Path] = Digest.FromHash(SHA256.HashData(content));
    }

    public override Stream Open(SourceFile file) => new FileStream(OpenHandle(file), FileAccess.Read);

    public override void Dispose()
    {
        if (_parent != root)
            _parent?.Dispose();
        root.Dispose();
        base.Dispose();
    }

    public static IReadOnlyList<(string, byte[])> AttributesOf(ByteDirectory directory, ReadOnlySpan<byte> name)
    {
        List<(string, byte[])>? attributes = null;
        foreach (var attribute in directory.AttributeNames(name))
            if (ExtendedAttributes.IsContent(attribute) && directory.Attribute(name, attribute) is { } value)
                (attributes ??= []).Add((attribute, value));
        return attributes ?? (IReadOnlyList<(string, byte[])>)[];
    }

    private SafeFileHandle OpenHandle(SourceFile file)
    {
        var (parent, name) = ByteName.Split(file.Path);
        return Enter(parent)?.OpenOwn(ByteName.ToBytes(name), FileKind.Regular, out _)
            ?? throw new IOException($"{ByteName.ToText(file.Path)} no longer exists");
    }

    private ByteDirectory? Enter(string path)
    {
        if (path.Length == 0)
            return root;
        if (path == _parentPath)
            return _parent;
        _parent?.Dispose();
        (_parent, _parentPath) = (root.Enter(ByteName.ToBytes(path), out _), path);
        return _parent;
    }
}
