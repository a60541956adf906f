using System.Globalization;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Running;

/// <summary>Mounts the files of other stages, images and contexts on this machine, so that a container can have them.
/// Files that the container writes there are deleted with this object.</summary>
/// <param name="directory">A path for the mounts, which does not exist yet.</param>
internal sealed class BindSources(string directory) : IDisposable
{
    private int _count;

    /// <summary>If true, copies replace overlays, because Linux 6.1 cannot map the ids of an overlay.</summary>
    public bool Copies { get; init; }

    /// <summary>Unmounts and deletes what an earlier process has left.</summary>
    public static void RemoveLeftovers(string root)
    {
        Directory.CreateDirectory(root);
        foreach (var leftover in Directory.GetDirectories(root))
            new BindSources(leftover).Dispose();
    }

    /// <param name="layers">The directories of the layers, the top layer first.</param>
    /// <param name="path">The path of the file or directory in the layers.</param>
    /// <param name="target">The path in the container.</param>
    /// <param name="isReadOnly">False: the container can write, but nobody sees what it writes.</param>
    /// <exception cref="BuildException">The source does not exist.</exception>
    public BindMount Add(IReadOnlyList<string> layers, string path, string target, bool isReadOnly)
    {
        if (layers.Count == 0)
            layers = [MakeDirectory("empty")];
        var image = new LayerView(layers);
        var found = image.Find(path)
            ?? throw new BuildException($"the source \"{path}\" of the mount on {target} does not exist");
        var isDirectory = FileSystem.Status(found) is { Kind: FileKind.Directory };
        if (isReadOnly && (!isDirectory || layers.Count == 1))
            return new BindMount(found, target, ReadOnly: true);
        var own = MakeDirectory((_count++).ToString(CultureInfo.InvariantCulture));
        if (isDirectory && Copies)
        {
            FileTree.CopyDirectory(image, path, Path.Combine(own, "files"));
            return new BindMount(Path.Combine(own, "files"), target, isReadOnly);
        }
        if (isDirectory)
            return new BindMount(Mount(layers, own, isReadOnly) + image.Resolve(path), target, isReadOnly);
        var copy = Path.Combine(own, "file");
        File.Copy(found, copy);
        return new BindMount(copy, target);
    }

    public void Dispose()
    {
        if (!Directory.Exists(directory))
            return;
        foreach (var own in Directory.GetDirectories(directory))
            while (Mounts.Unmount(Path.Combine(own, "root")))
            {
            }
        UnpackedLayers.Delete(directory);
    }

    private string MakeDirectory(string name) => Directory.CreateDirectory(Path.Combine(directory, name)).FullName;

    private static string Mount(IReadOnlyList<string> layers, string own, bool isReadOnly)
    {
        var (root, upper, work) = (Path.Combine(own, "root"), Path.Combine(own, "upper"), Path.Combine(own, "work"));
        foreach (var made in new[] { root, upper, work })
            Directory.CreateDirectory(made);
        MergedLayers.Mount(layers, root, isReadOnly ? "" : $",upperdir={upper},workdir={work}");
        return root;
    }
}
