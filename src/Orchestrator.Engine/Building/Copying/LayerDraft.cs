using Orchestrator.Engine.Building.Sources;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Copying;

/// <summary>Writes the files of a new layer into a directory. A directory that the image has already keeps its owner
/// and permissions, because the layer's entry replaces the one below.</summary>
/// <param name="path">An existing empty directory.</param>
/// <param name="below">The files that the image has already.</param>
/// <param name="settings">The owner and permissions of new files.</param>
internal sealed class LayerDraft(string path, CopyDestination below, CopySettings settings) : IDisposable
{
    private const uint NewDirectoryMode = 0x1ED;

    private readonly ByteDirectory _root = ByteDirectory.Open(path);
    private readonly HashSet<string> _made = new(StringComparer.Ordinal) { "" };
    private readonly Dictionary<string, (long Seconds, uint Nanoseconds)> _times = new(StringComparer.Ordinal);
    private readonly Dictionary<(ulong, ulong), string> _linked = [];
    private readonly HashSet<string> _existing = new(StringComparer.Ordinal) { "" };
    private ByteDirectory? _parent;
    private string _parentPath = "";

    /// <summary>The owner and permissions of the next files.</summary>
    public CopySettings Settings { get; set; } = settings;

    /// <summary>Tells whether the layer has a directory so far.</summary>
    public bool HasDirectory(string directory) => _made.Contains(directory);

    /// <summary>Tells whether a directory of the layer is also one of the image.</summary>
    public bool IsInImage(string directory) => _existing.Contains(directory);

    /// <summary>Makes a directory with its parents, unless the image has it.</summary>
    /// <param name="replaces">True if the directory may replace another kind of file in the image.</param>
    public void MakeDirectory(string directory, bool replaces = false)
    {
        if (_made.Contains(directory))
            return;
        var (parent, name) = ByteName.Split(directory);
        MakeDirectory(parent);
        var known = _existing.Contains(parent) ? below.Status(directory) : null;
        if (known is { Kind: not FileKind.Directory })
            known = replaces ? null
                : throw new BuildException($"/{ByteName.ToText(directory)} exists in the image and is no directory");
        var bytes = ByteName.ToBytes(name);
        if (!Enter(parent).TryMakeDirectory(bytes, NewDirectoryMode))
            throw new BuildException($"/{ByteName.ToText(directory)} is a file and a directory in the sources");
        _made.Add(directory);
        if (known is { } status)
            KeepAttributes(parent, bytes, directory, status);
        else
            Complete(parent, bytes, Settings.NewDirectory, directory, Settings.NewDirectory.Mode);
    }

    /// <summary>Makes an empty file.</summary>
    public void MakeFile(string file)
    {
        var (parent, name) = ByteName.Split(file);
        MakeDirectory(parent);
        using var made = Enter(parent).TryCreateFile(ByteName.ToBytes(name));
    }

    /// <summary>Copies a file, or makes a directory with the attributes of the source.</summary>
    /// <param name="replaces">True if a file may replace a directory of the image, and the other way round.</param>
    public void Add(PlannedFile file, SourceTree tree, bool replaces = false)
    {
        var (parent, name) = ByteName.Split(file.Target);
        var bytes = ByteName.ToBytes(name);
        if (file.Source.Kind == FileKind.Directory)
        {
            MakeDirectory(file.Target, replaces);
            if (file.IsParent && IsInImage(file.Target))
                Enter(parent).SetMode(bytes, file.Source.Mode);
            else if (file.Target.Length > 0)
                Complete(parent, bytes, file.Source, file.Target, Settings.ModeOf(file.Source));
            return;
        }
        MakeDirectory(parent);
        if ((!replaces && IsInImage(parent) && below.HasDirectory(parent, name)) || _made.Contains(file.Target))
            throw new BuildException(
                $"/{ByteName.ToText(file.Target)} is a directory, which a file cannot replace; end its path with /");
        var directory = Enter(parent);
        if (!TryMake(directory, bytes, file, tree))
        {
            // If two sources have the same target, the later one replaces the earlier one.
            directory.Remove(bytes);
            // Forget the names of the replaced file. Otherwise a later link to it would lead to the new one.
            foreach (var old in _linked.Where(l => l.Value == file.Target && l.Key != file.Source.Identity).ToList())
                _linked.Remove(old.Key);
            TryMake(directory, bytes, file, tree);
        }
        if (file.Source.Identity is not { } identity || _linked[identity] == file.Target)
            Complete(parent, bytes, file.Source, file.Target, Settings.ModeOf(file.Source));
    }

    /// <summary>Sets the times of directories, which change while files are made in them.</summary>
    public void Finish()
    {
        foreach (var (directory, time) in _times)
        {
            var (parent, name) = ByteName.Split(directory);
            Enter(parent).SetModifiedTime(ByteName.ToBytes(name), time.Seconds, time.Nanoseconds);
        }
    }

    public void Dispose()
    {
        _parent?.Dispose();
        _root.Dispose();
    }

    private bool TryMake(ByteDirectory directory, byte[] name, PlannedFile file, SourceTree tree)
    {
        var source = file.Source;
        if (source.Identity is { } identity
            && !_linked.TryAdd(identity, file.Target) && _linked[identity] != file.Target)
        {
            var (parent, first) = ByteName.Split(_linked[identity]);
            using var other = _root.Enter(ByteName.ToBytes(parent), out _);
            return other is not null && directory.TryMakeHardLink(name, other, ByteName.ToBytes(first));
        }
        return source.Kind switch
        {
            FileKind.Regular => tree.TryProvide(source, directory, name),
            FileKind.SymbolicLink => directory.TryMakeSymbolicLink(name, ByteName.ToBytes(source.Link)),
            _ => directory.TryMakeNode(name, source.Kind, source.DeviceNumber),
        };
    }

    private void KeepAttributes(string parent, byte[] name, string path, FileStatus status)
    {
        _existing.Add(path);
        var directory = Enter(parent);
        directory.SetOwner(name, status.Uid, status.Gid);
        directory.SetMode(name, status.Permissions);
        foreach (var (attribute, value) in below.Attributes(path))
            directory.SetAttribute(name, attribute, value);
        _times[path] = (status.ModifiedSeconds, status.ModifiedNanoseconds);
    }

    private void Complete(string parent, byte[] name, SourceFile source, string path, uint mode)
    {
        var directory = Enter(parent);
        var (uid, gid) = Settings.Owner ?? (source.Uid, source.Gid);
        directory.SetOwner(name, uid, gid);
        if (source.Kind != FileKind.SymbolicLink)
            directory.SetMode(name, mode);
        // Attributes are set after the owner, because chown removes security.capability.
        foreach (var (attribute, value) in source.Attributes)
            directory.SetAttribute(name, attribute, value);
        if (source.Kind == FileKind.Directory)
            _times[path] = (source.ModifiedSeconds, source.ModifiedNanoseconds);
        else
            directory.SetModifiedTime(name, source.ModifiedSeconds, source.ModifiedNanoseconds);
    }

    private ByteDirectory Enter(string directory)
    {
        if (directory.Length == 0)
            return _root;
        if (_parent is not null && directory == _parentPath)
            return _parent;
        _parent?.Dispose();
        _parent = _root.Enter(ByteName.ToBytes(directory), out _)
            ?? throw new BuildException($"/{ByteName.ToText(directory)} cannot be made");
        _parentPath = directory;
        return _parent;
    }
}
