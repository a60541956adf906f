using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Files;

/// <summary>Copies files from and to a container as tar streams. The container may be hostile and replace its files by
/// links meanwhile. So all files are opened relative to descriptors inside the container's root, and no link can lead
/// out of it.</summary>
public sealed class ContainerFiles : IDisposable
{
    private readonly SafeFileHandle _root;
    private readonly Dictionary<string, string> _missing;

    private ContainerFiles(SafeFileHandle root, Dictionary<string, string> missing) =>
        (_root, _missing) = (root, missing);

    private IdRange Ids { get; init; }

    /// <summary>Opens the files of a container. The container's volumes and bind mounts (<paramref name="mounts"/>) are
    /// needed only if it does not run, because they are not mounted then.</summary>
    /// <exception cref="ContainerException">The container's files cannot be opened.</exception>
    public static ContainerFiles Open(
        Container container, StoredImage image, IEnumerable<StoppedMount> mounts, string workingDirectory = "")
    {
        var tree = new StoppedTree(mounts, workingDirectory);
        return new ContainerFiles(ContainerRoot.Open(container, image, out var ids, tree), tree.Missing) { Ids = ids };
    }

    /// <exception cref="ContainerException">The container has ended.</exception>
    public static ContainerFiles OpenRunning(Container container) =>
        new ContainerFiles(ContainerRoot.Open(container, null, out var ids), []) { Ids = ids };

    /// <summary>Writes a tar of the file or directory at the path. The first entry has the name of that file or
    /// directory. If the path ends with "/.", the first entry is ".", so that the content of a directory is copied
    /// without its name. If <paramref name="followLink"/> is true and the path is a link, its target is
    /// copied.</summary>
    /// <exception cref="ContainerException">The path does not exist.</exception>
    public Task PackAsync(string path, bool followLink, Stream output, CancellationToken cancellation) =>
        RunAsync(path, (directory, rest) =>
        {
            var tar = new TarWriter(output) { Ids = Ids };
            Pack(new TreePacker(tar, cancellation), directory, rest, IsContents(path), followLink);
            tar.Finish();
        });

    /// <summary>Unpacks a tar into the directory at the path. If the path does not exist, the tar's first entry is
    /// renamed to the last name of the path. Unless <paramref name="keepOwners"/> is true, all new files belong to
    /// root.</summary>
    /// <exception cref="ContainerException">Neither the path nor its parent directory exists, or an entry leads out of
    /// the directory.</exception>
    public Task UnpackAsync(
        string path, Stream tar, bool keepOwners, CancellationToken cancellation, ImageUser? owner = null) =>
        RunAsync(path, (directory, rest) =>
        {
            using var existing = TryOpenDirectory(directory, rest);
            if (existing is null && path.EndsWith('/'))
                throw new ContainerException($"{path}: there is no such directory in the container");
            using var opened = existing ?? OpenDirectory(directory, Parent(rest));
            using var target = ByteDirectory.Open(opened);
            var name = existing is null ? ByteName.FromText(Last(rest)) : null;
            (uint, uint)? ids = owner is null ? null : (owner.Uid, owner.Gid);
            var options = new UnpackOptions { Name = name, KeepsOwners = keepOwners, Owner = ids, Ids = Ids };
            new TreeUnpacker(target, options, cancellation).Unpack(tar);
        });

    public PathStatus? FindStatus(string path)
    {
        var (directory, rest) = (_root, Locate(path));
        using var itself = TryOpenDirectory(directory, rest);
        if (rest.Length == 0)
            return new(FileSystem.Status(directory), "", itself is not null);
        using var opened = TryOpenDirectory(directory, Parent(rest));
        using var parent = opened is null ? null : ByteDirectory.Open(opened);
        var name = Encoding.UTF8.GetBytes(Last(rest));
        if (parent?.Status(name) is not { } status)
            return null;
        var target = status.Kind != FileKind.SymbolicLink ? ""
            : Path.GetFullPath(Encoding.UTF8.GetString(parent.ReadLink(name)), "/" + Parent(Clean(path)));
        return new(status, target, itself is not null);
    }

    public void Dispose() => _root.Dispose();

    private Task<bool> RunAsync(string path, Action<SafeFileHandle, string> copy) => WholeTree.RunAsync(() =>
    {
        try
        {
            copy(_root, Locate(path));
            return true;
        }
        catch (InvalidDataException e)
        {
            throw new ContainerException($"the input is not a tar archive: {e.Message}", e);
        }
        catch (IOException e)
        {
            throw new ContainerException($"{path}: {e.Message}", e);
        }
    });

    private static void Pack(TreePacker packer, SafeFileHandle root, string path, bool contents, bool followLink)
    {
        contents |= path.Length == 0;
        using var opened = OpenDirectory(root, contents ? path : Parent(path));
        using var parent = ByteDirectory.Open(opened);
        var name = ByteName.FromText(Last(path));
        if (contents)
            packer.AddDirectory(parent, ".");
        else if (followLink && parent.Status(ByteName.ToBytes(name))?.Kind == FileKind.SymbolicLink)
            using (var target = FileSystem.OpenInRoot(root, path, OpenFlags.ReadOnly | OpenFlags.NonBlocking))
                packer.TryAddOpened(target, name);
        else if (!packer.TryAdd(parent, name, name))
            throw new LinuxException(Errno.ENOENT, $"open {Last(path)}");
    }

    private string Locate(string path)
    {
        var clean = Clean(path);
        foreach (var (target, reason) in _missing)
            if ($"{clean}/".StartsWith($"{Clean(target)}/", StringComparison.Ordinal))
                throw new ContainerException($"{path}: {reason}");
        return clean;
    }

    private static SafeFileHandle OpenDirectory(SafeFileHandle root, string path) =>
        FileSystem.OpenInRoot(root, path.Length == 0 ? "." : path, OpenFlags.ReadOnly | OpenFlags.Directory);

    private static SafeFileHandle? TryOpenDirectory(SafeFileHandle root, string path)
    {
        try
        {
            return OpenDirectory(root, path);
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.ENOTDIR)
        {
            return null;
        }
    }

    private static bool IsContents(string path) => path.EndsWith("/.", StringComparison.Ordinal) || path == ".";

    // Removes "." and ".." from the path. This only looks at the text and does not follow links, as users of a shell
    // expect.
    private static string Clean(string path)
    {
        var parts = new List<string>();
        foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (part == "..")
                parts.RemoveRange(Math.Max(0, parts.Count - 1), Math.Min(1, parts.Count));
            else if (part != ".")
                parts.Add(part);
        }
        return string.Join('/', parts);
    }

    private static string Parent(string path) => path.LastIndexOf('/') is >= 0 and var slash ? path[..slash] : "";

    private static string Last(string path) => path[(path.LastIndexOf('/') + 1)..];
}
