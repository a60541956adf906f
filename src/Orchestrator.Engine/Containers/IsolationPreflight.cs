using Orchestrator.Engine.Images;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>Finds out whether an image and this machine allow a level, before the container exists.</summary>
public static class IsolationPreflight
{
    /// <param name="user">The user of the service, or an empty text for that of the image.</param>
    /// <exception cref="ContainerException">The user or a group cannot run in an isolated container.</exception>
    public static void CheckUser(StoredImage image, string user, IReadOnlyList<string> groups)
    {
        var files = new LayerView(image.LayerDirectories);
        IsolationChecks.Check(ImageUser.Resolve(
            user.Length > 0 ? user : image.Config.User, files.ReadText("/etc/passwd"), files.ReadText("/etc/group"),
            groups));
    }

    /// <summary>Tries to map the owners of paths. A path that does not exist yet is left out.</summary>
    /// <exception cref="ContainerException">A container of this level could not mount one of them.</exception>
    public static void CheckPaths(UserNamespaces namespaces, IsolationLevel level, IEnumerable<string> paths)
    {
        var id = $"preflight-{Guid.NewGuid():N}";
        try
        {
            foreach (var path in paths.Where(Path.Exists))
                if (namespaces.Provide(id, level) is { } users)
                    CheckPath(users, level, path);
        }
        finally
        {
            namespaces.Release(id);
        }
    }

    private static void CheckPath(UserNamespace users, IsolationLevel level, string path)
    {
        if (level == IsolationLevel.Sandbox && FileSystem.Status(FileSystem.RealPath(path))?.Kind == FileKind.Socket)
            throw new ContainerException($"isolation sandbox cannot be combined with a socket of the host ({path})");
        try
        {
            using var tree = DetachedTree.Open(path, recursive: true);
            using var mapping = File.OpenHandle(users.Path, share: FileShare.ReadWrite);
            DetachedTree.Map(tree, mapping, recursive: true);
        }
        catch (LinuxException e)
        {
            throw new ContainerException(
                $"{e.Message}; the file system of {path} must support mapped ids, as ext4, XFS and btrfs do", e);
        }
    }
}
