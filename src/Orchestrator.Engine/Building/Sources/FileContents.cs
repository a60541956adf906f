using Microsoft.Win32.SafeHandles;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Images;
using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Sources;

/// <summary>Keeps the content of files from build contexts by digest, so that later builds need not send them again. A
/// layer gets a hard link to the content, which takes no space. Layers never change, so the content stays as it
/// is.</summary>
internal sealed class FileContents : IDisposable
{
    private readonly ImageStore _images;
    private readonly string _directory;
    private readonly FlushMark _mark;
    private readonly ByteDirectory _contents;
    private readonly Lock _linking = new();

    public FileContents(ImageStore images, string directory, FlushMark mark)
    {
        (_images, _directory, _mark) = (images, directory, mark);
        _contents = ByteDirectory.Open(Directory.CreateDirectory(directory).FullName);
    }

    /// <summary>Tells whether the content is here. If so, it counts as used now.</summary>
    public bool Has(Digest content)
    {
        lock (_linking)
        {
            if (FileSystem.Status(PathOf(content)) is not { } status)
                return false;
            // This updates the change time, which tells the last use. A file with a second link belongs to a layer, and
            // must stay as it is.
            if (status.Links == 1)
                FileSystem.ChangeMode(PathOf(content), status.Permissions);
            return true;
        }
    }

    /// <summary>Begins to receive the content with this digest.</summary>
    public FileArrival Receive(Digest? content) => new FileArrival(content, _images.NewTemporary(), PathOf, _mark);

    /// <summary>Creates a file with the content in a directory.</summary>
    /// <returns>False if the name is taken.</returns>
    public bool TryProvide(Digest content, ByteDirectory parent, ReadOnlySpan<byte> name)
    {
        var own = System.Text.Encoding.ASCII.GetBytes(content.Hex);
        // Give a hard link to one layer only, and copies to the others. All links share the owner and permissions,
        // which can differ between layers.
        lock (_linking)
            if (_contents.Status(own) is { Links: 1 })
                return parent.TryMakeHardLink(name, _contents, own);
        using var source = Open(content);
        using var target = parent.TryCreateFile(name);
        if (target is null)
            return false;
        FileCopy.Copy(source, target);
        return true;
    }

    public SafeFileHandle Open(Digest content) => File.OpenHandle(PathOf(content));

    /// <summary>Deletes contents that no layer has, and that have not been used for the given time.</summary>
    public void Prune(DateTimeOffset before)
    {
        foreach (var path in Directory.EnumerateFiles(_directory))
        {
            // Skip files that a layer still uses, which have a second link. When a layer is deleted, the kernel updates
            // the change time, so it tells the last use.
            lock (_linking)
            {
                if (FileSystem.Status(path) is not { Links: 1 } status
                    || status.ChangedSeconds > before.ToUnixTimeSeconds())
                    continue;
                File.Delete(path);
            }
        }
    }

    public void Dispose() => _contents.Dispose();

    private string PathOf(Digest content) => Path.Combine(_directory, content.Hex);
}
