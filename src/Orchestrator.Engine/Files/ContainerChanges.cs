using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Files;

public enum FileChangeKind
{
    Modified,
    Added,
    Deleted,
}

public sealed record FileChange(FileChangeKind Kind, string Path);

/// <summary>Lists the files that a container has added, changed or deleted, compared with its image (`docker diff`). It
/// reads them from the container's writable layer.</summary>
public static class ContainerChanges
{
    /// <param name="bundle">The container's directory.</param>
    /// <param name="image">The container's image.</param>
    public static IReadOnlyList<FileChange> Of(string bundle, StoredImage image)
    {
        var changes = new List<FileChange>();
        Walk(System.IO.Path.Combine(bundle, Bundle.UpperDirectory), "", new LayerView(image.LayerDirectories), changes);
        return changes;
    }

    private static void Walk(string directory, string path, LayerView image, List<FileChange> changes)
    {
        if (!Directory.Exists(directory))
            return;
        foreach (var file in Directory.EnumerateFileSystemEntries(directory).Order(StringComparer.Ordinal))
        {
            var inside = $"{path}/{System.IO.Path.GetFileName(file)}";
            if (FileSystem.Status(file) is not { } status)
                continue;
            changes.Add(new FileChange(Kind(status, inside, image), inside));
            if (status.Kind != FileKind.Directory)
                continue;
            if (ExtendedAttributes.Get(file, "trusted.overlay.opaque") is [(byte)'y'])
                changes.AddRange(image.Children(inside).Where(c => !System.IO.Path.Exists(System.IO.Path.Combine(file, c.Name))).Select(c => new FileChange(FileChangeKind.Deleted, $"{inside}/{c.Name}")));
            Walk(file, inside, image, changes);
        }
    }

    private static FileChangeKind Kind(FileStatus status, string path, LayerView image)
    {
        // Overlayfs marks a file of the image as deleted by a character device with the number 0/0.
        if (status is { Kind: FileKind.CharacterDevice, DeviceOfNode: 0 })
            return FileChangeKind.Deleted;
        return image.Has(path) ? FileChangeKind.Modified : FileChangeKind.Added;
    }
}
