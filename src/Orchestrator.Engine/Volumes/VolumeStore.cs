using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>Manages this machine's volumes. The files of a volume are in the directory NAME/_data below
/// <paramref name="root"/>. They stay when their containers are removed.</summary>
public sealed partial class VolumeStore(string root, long poolBytes = 0)
{
    private readonly ConcurrentDictionary<string, Lock> _locks = new(StringComparer.Ordinal);
    private PathStore? _paths;

    public IReadOnlyList<string> Names =>
        Directory.Exists(root) ? [.. Directory.EnumerateDirectories(root).Select(d => Path.GetFileName(d)).Where(n => NamePattern().IsMatch(n))] : [];

    /// <summary>The directories of bind mounts. Methods that copy a volume accept such a path as its name.</summary>
    public PathStore Paths =>
        LazyInitializer.EnsureInitialized(ref _paths, () => new PathStore(Path.Combine(root, ".paths"), ReplacedFiles));

    internal NewDirectories NewDirectories { get; } = new NewDirectories();

    /// <summary>The file that lists the ids of the nodes to which these volumes have belonged.</summary>
    public string NodeIdsFile => Path.Combine(root, ".nodes");

    public string PathOf(string name) => PathStore.IsPath(name) ? name
        : SubvolumeIn(DirectoryOf(name)) ?? DataOf(name);

    /// <summary>Creates the volume that a mount needs, unless it exists. The files that the image has at
    /// <paramref name="imagePath"/> are copied into a new volume. If <paramref name="image"/> is null, it stays empty.
    /// If the mount has no name, the volume is recorded as created for one container.</summary>
    /// <returns>The volume's directory.</returns>
    /// <exception cref="ContainerException">The name is invalid, or required data is missing.</exception>
    public string Ensure(string name, VolumeMount mount, LayerView? image, string imagePath)
    {
        CheckName(name);
        lock (LockOf(name))
        {
            CheckDisk(name);
            if (mount.Found is { } found)
                Receive(name, found.Arrival);
            var info = Find(name);
            if (info is null)
                Create(name, NewInfo(mount), data => Fill(mount, image, imagePath, data));
            else if (info.Source is not null)
                TakeBack(name, info);
            else if (info.Unfilled)
                Fill(name, info, data => Fill(mount, image, imagePath, data));
        }
        return PathOf(name);
    }

    /// <summary>Creates an empty volume. The first container that mounts it fills it with files of its image.
    /// <paramref name="source"/> is the file system that is mounted while containers use the volume, or null.</summary>
    /// <returns>False if the volume exists already.</returns>
    /// <exception cref="ContainerException">The name is invalid.</exception>
    public bool Create(string name, IReadOnlyDictionary<string, string> labels, bool anonymous = false, VolumeSource? source = null)
    {
        CheckName(name);
        lock (LockOf(name))
        {
            if (Find(name) is not null)
                return false;
            Create(name, new VolumeInfo(Now, labels, anonymous, Unfilled: source is null, source), data => Directory.CreateDirectory(data));
            return true;
        }
    }

    /// <summary>Returns null if the volume does not exist.</summary>
    public VolumeInfo? Find(string name) => NamePattern().IsMatch(name) && Directory.Exists(DirectoryOf(name)) ? VolumeInfo.Load(DirectoryOf(name)) : null;

    /// <summary>Returns the path of a directory inside a volume. Links are resolved inside the volume, because a
    /// container may have created a link that leads to the machine's own files.</summary>
    /// <exception cref="ContainerException">The volume has no such directory.</exception>
    public string Subdirectory(string name, string subpath)
    {
        if (subpath.Length == 0)
            return PathOf(name);
        try
        {
            using var data = FileSystem.Open(PathOf(name), OpenFlags.Path | OpenFlags.Directory);
            using var found = FileSystem.OpenInRoot(data, subpath, OpenFlags.Path);
            return new FileInfo($"/proc/self/fd/{found.DangerousGetHandle()}").LinkTarget!;
        }
        catch (LinuxException e)
        {
            throw new ContainerException($"volume \"{name}\": subpath \"{subpath}\" cannot be used: {e.Message}", e);
        }
    }

    public void Remove(string name)
    {
        if (PathStore.IsPath(name))
        {
            Paths.Forget(name);
            return;
        }
        lock (LockOf(name))
        {
            ForgetDisk(name);
            if (!Directory.Exists(DirectoryOf(name)))
                return;
            Unmount(DirectoryOf(name));
            // Rename the directory before it is deleted, so that a crash cannot leave a partly deleted volume.
            var removed = Aside(Guid.NewGuid().ToString("N"), Removed);
            DurableFile.Rename(DirectoryOf(name), removed);
            Discard(removed);
        }
    }

    private Lock LockOf(string name) => _locks.GetOrAdd(name, _ => new Lock());

    private static VolumeInfo NewInfo(VolumeMount mount) => new(Now, new Dictionary<string, string>(), Anonymous: mount.Name is null, OfCluster: mount.OfCluster);

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private string DirectoryOf(string name) => Path.Combine(root, name);

    // Creates a volume. The directory is filled under another name and then renamed, so that a crash cannot leave a
    // partly filled volume.
    private void Create(string name, VolumeInfo info, Action<string> fill)
    {
        var unfinished = Aside(Guid.NewGuid().ToString("N"), Unfinished);
        Directory.CreateDirectory(unfinished);
        try
        {
            fill(Path.Combine(unfinished, "_data"));
            (info with { FilledAtUnixMs = Now }).Save(unfinished);
            FlushFilled(Path.Combine(unfinished, "_data"));
            DurableFile.Rename(unfinished, DirectoryOf(name));
        }
        finally
        {
            FileTree.DeleteLeftover(unfinished);
        }
    }

    private void Fill(string name, VolumeInfo info, Action<string> fill)
    {
        if (!Directory.EnumerateFileSystemEntries(PathOf(name)).Any())
        {
            var unfinished = Path.Combine(DirectoryOf(name), "_filling");
            FileTree.Delete(unfinished);
            fill(unfinished);
            FlushFilled(unfinished);
            FileSystem.Rename(unfinished, PathOf(name));
            info = info with { FilledAtUnixMs = Now };
        }
        (info with { Unfilled = false }).Save(DirectoryOf(name));
    }

    private static void Fill(VolumeMount mount, LayerView? image, string imagePath, string data)
    {
        Directory.CreateDirectory(data);
        if (image is not null)
            FileTree.CopyDirectory(image, imagePath, data);
        if (mount.NewOwner is var (uid, gid))
            FileSystem.ChangeOwner(data, uid, gid);
    }

    // Flushes the files of a new volume to disk. An empty volume needs no separate flush, because its directory is
    // flushed together with the record beside it.
    private static void FlushFilled(string data)
    {
        if (Directory.EnumerateFileSystemEntries(data).Any())
            DurableFile.FlushFileSystem(data);
    }

    private static void CheckName(string name)
    {
        if (!NamePattern().IsMatch(name))
            throw new ContainerException($"volume \"{name}\": a name has up to 255 letters, digits, _, . and -, and "
                + "begins with a letter or digit").Because(RefusalCause.BadVolumeName, name);
    }

    [GeneratedRegex(@"^[A-Za-z0-9][A-Za-z0-9_.-]{0,254}\z")]
    private static partial Regex NamePattern();
}
