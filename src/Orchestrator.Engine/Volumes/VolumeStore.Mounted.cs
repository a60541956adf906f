using System.Collections.Concurrent;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

// This part of VolumeStore mounts volumes whose files are in another file system, such as an NFS share. Such a volume
// is mounted while at least one container uses it.
public sealed partial class VolumeStore
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, HashSet<string>> _users = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string, VolumeSource), Task> _mounting = new();

    /// <summary>Mounts the volume for a container, unless it is mounted already. If the volume is empty, the files that
    /// the image has at <paramref name="imagePath"/> are copied into it. If <paramref name="image"/> is null, nothing
    /// is copied.</summary>
    /// <returns>The volume's directory.</returns>
    /// <exception cref="ContainerException">The volume cannot be mounted, or containers use it while another file
    /// system is mounted there.</exception>
    public string Mount(string name, VolumeSource source, string containerId, LayerView? image, string imagePath)
    {
        CheckName(name);
        lock (LockOf(name))
        {
            var isMounted = IsMounted(DirectoryOf(name));
            if (!isMounted || Find(name)?.Source != source)
                MountAnew(name, source, isMounted, image, imagePath);
            UsersOf(name).Add(containerId);
        }
        return PathOf(name);
    }

    /// <summary>Notes that the container no longer uses its volumes. A volume that no container uses any more is
    /// unmounted.</summary>
    internal void Leave(string containerId)
    {
        _mountedBy.TryRemove(containerId, out _);
        foreach (var (name, users) in _users)
            lock (LockOf(name))
                if (users.Remove(containerId) && users.Count == 0)
                    Unmount(DirectoryOf(name));
    }

    /// <summary>Notes that a container still uses volumes that were mounted before the agent restarted. They must stay
    /// mounted until the container ends.</summary>
    internal void Recover(string containerId, IEnumerable<string> names)
    {
        _mountedBy[containerId] = [.. names];
        foreach (var name in names)
            NoteDisk(name);
        foreach (var name in names.Where(n => Find(n)?.Source is not null))
            UsersOf(name).Add(containerId);
    }

    /// <summary>Unmounts volumes that were mounted before the agent restarted and that no container uses any
    /// more.</summary>
    internal void UnmountUnused()
    {
        foreach (var name in Names.Where(n => Find(n)?.Source is not null && UsersOf(n).Count == 0))
            Unmount(DirectoryOf(name));
    }

    private HashSet<string> UsersOf(string name) => _users.GetOrAdd(name, _ => new(StringComparer.Ordinal));

    private void MountAnew(string name, VolumeSource source, bool isMounted, LayerView? image, string imagePath)
    {
        var known = Find(name);
        if (isMounted && UsersOf(name) is { Count: > 0 } users)
            throw new ContainerException(
                $"volume {name} is mounted from {known?.Source} for {string.Join(", ", users)}; stop these containers "
                + $"to mount it from {source}");
        Unmount(DirectoryOf(name));
        Directory.CreateDirectory(PathOf(name));
        if (known is { Source: null } && (IsPooled(name) || Directory.EnumerateFileSystemEntries(PathOf(name)).Any()))
            throw new ContainerException(
                $"volume {name} cannot be mounted from {source}, because it already has files on this machine; give it "
                + "another name, or remove the old volume first");
        ((known ?? new VolumeInfo(Now, new Dictionary<string, string>())) with { Source = source, Unfilled = false }).Save(DirectoryOf(name));
        AwaitMount(name, source);
        if (image is not null && !source.IsReadOnly && !Directory.EnumerateFileSystemEntries(PathOf(name)).Any())
            FillFrom(image, imagePath, name, source);
    }

    // Mounts the file system and waits for that. If its server does not answer, the call hangs in the kernel. The next
    // attempt then waits for the same call instead of starting another one.
    private void AwaitMount(string name, VolumeSource source)
    {
        // An earlier attempt may have completed after its caller had stopped waiting. Do not use its result, because
        // the volume is not mounted now. Start a new attempt instead.
        if (_mounting.TryGetValue((name, source), out var earlier) && earlier.IsCompleted)
            earlier = null;
        var mounting = earlier ?? (_mounting[(name, source)] = Task.Factory.StartNew(
            () => source.MountAt(PathOf(name)), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        // Only the first container waits until the file server answers. Otherwise each further container would block
        // the node for the same time again.
        if (Task.WaitAny([mounting], earlier is null ? s_patience : TimeSpan.Zero) < 0)
            throw new ContainerException(
                $"{source} could not be mounted, because its server did not answer within {s_patience.TotalSeconds} s");
        _mounting.TryRemove((name, source), out _);
        mounting.GetAwaiter().GetResult();
    }

    private void FillFrom(LayerView image, string imagePath, string name, VolumeSource source)
    {
        try
        {
            FileTree.CopyDirectory(image, imagePath, PathOf(name));
        }
        catch (IOException e)
        {
            throw new ContainerException(
                $"volume {name}: the image's files cannot be copied to {source}: {e.Message}; to begin with an empty "
                + "volume, add `nocopy: true`",
                e);
        }
    }

    /// <summary>Unmounts the other file system, such as an NFS share, that the volume has shown until now. After this,
    /// the volume's files are on this machine.</summary>
    private void TakeBack(string name, VolumeInfo info)
    {
        if (UsersOf(name) is { Count: > 0 } users)
            throw new ContainerException(
                $"volume {name} is mounted from {info.Source} for {string.Join(", ", users)}; stop these containers to "
                + "keep its files on this machine instead");
        Unmount(DirectoryOf(name));
        (info with { Source = null }).Save(DirectoryOf(name));
    }

    /// <summary>Deletes a volume's directory. The volume is unmounted first, so that files on an NFS server, for
    /// example, are not deleted.</summary>
    internal static void Discard(string directory)
    {
        Unmount(directory);
        if (SubvolumeIn(directory) is { } subvolume)
            VolumePool.DeleteSubvolume(subvolume);
        FileTree.DeleteLeftover(directory);
    }

    private static void Unmount(string directory)
    {
        while (IsMounted(directory))
            Mounts.Unmount(Path.Combine(directory, "_data"));
    }

    private static bool IsMounted(string directory)
    {
        if (!Directory.Exists(directory))
            return false;
        using var opened = FileSystem.Open(directory, OpenFlags.Path | OpenFlags.Directory);
        var path = Path.Combine(new FileInfo($"/proc/self/fd/{opened.DangerousGetHandle()}").LinkTarget!, "_data");
        return Mounts.Read().Any(m => m.Path == path);
    }
}
