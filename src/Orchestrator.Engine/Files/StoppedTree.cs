using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Files;

/// <summary>Gives the root of a container that does not run its mounts, so that a copy sees what its program would.
/// It needs a mount namespace of its own, because the removal of the container must not reach into its volumes.
/// </summary>
internal sealed class StoppedTree(IEnumerable<StoppedMount> mounts, string workingDirectory)
{
    private const uint Permissions = 0x1ED;

    /// <summary>The mounts that have failed, with the reasons. The other files can still be copied.</summary>
    public Dictionary<string, string> Missing { get; } = [];

    public SafeFileHandle Open(string path)
    {
        using var root = FileSystem.Open(path, OpenFlags.Path | OpenFlags.Directory);
        foreach (var mount in mounts.OrderBy(each => each.Target.Length))
            Try(mount.Target, () => Attach(root, mount));
        Try(workingDirectory, () => Create(root, workingDirectory, isDirectory: true).Dispose());
        return DetachedTree.Open(path, recursive: true);
    }

    private static void Attach(SafeFileHandle root, StoppedMount mount)
    {
        using var whole = FileSystem.Open(mount.Source, OpenFlags.Path);
        using var source = mount.Subpath is "" ? whole : FileSystem.OpenInRoot(whole, mount.Subpath, OpenFlags.Path);
        using var place = Create(root, mount.Target, FileSystem.Status(source).Kind == FileKind.Directory);
        Mounts.Bind(PathOf(source), PathOf(place), recursive: true);
        if (!mount.IsReadOnly)
            return;
        using var mounted = FileSystem.OpenInRoot(root, mount.Target, OpenFlags.Path);
        Mounts.Mount("none", PathOf(mounted), null, MountFlags.Bind | MountFlags.Remount | MountFlags.ReadOnly);
    }

    private static SafeFileHandle Create(SafeFileHandle root, string path, bool isDirectory)
    {
        path = $"/{path.Trim('/')}";
        if (FileSystem.FindInRoot(root, path, OpenFlags.Path) is { } found)
            return found;
        using var parent = Create(root, Path.GetDirectoryName(path)!, isDirectory: true);
        if (isDirectory)
            FileSystem.MakeDirectory(Path.GetFileName(path), Permissions, parent.Number());
        else
            FileSystem.MakeNode(Path.GetFileName(path), FileKind.Regular, Permissions, directory: parent.Number());
        return FileSystem.OpenInRoot(root, path, OpenFlags.Path);
    }

    private static string PathOf(SafeFileHandle file) => $"/proc/thread-self/fd/{file.Number()}";

    private void Try(string target, Action step)
    {
        try
        {
            step();
        }
        catch (LinuxException e)
        {
            Missing[target] = e.Message;
        }
    }
}
