using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Archives;

/// <summary>The state of a file. Comparing it with a later state shows whether the file has changed. It includes the
/// change time (ctime), because programs can reset the modification time.</summary>
internal readonly record struct FileMark(FileKind Kind, ulong Device, ulong Inode, uint Links, ulong Size, long ModifiedNs, long ChangedNs);

/// <summary>Lists all files of a directory by their path, in the form of <see cref="ByteName"/>. A directory comes
/// before its content.</summary>
internal sealed class TreeIndex
{
    public const string Root = ".";

    /// <summary>
    /// File times advance in steps, which are at most this long. A file that changes twice within a step has the same
    /// time after both changes. So a recent time does not prove that the file is unchanged.
    /// </summary>
    private const long StepNs = 100_000_000;

    private readonly long _sinceNs = (DateTimeOffset.UtcNow.Ticks - DateTimeOffset.UnixEpoch.Ticks) * 100;
    private readonly OrderedDictionary<string, FileMark> _files = new(StringComparer.Ordinal);
    private readonly List<long> _allocatedBytes = [];

    private TreeIndex(ByteDirectory root, string? onlyName)
    {
        Add(Root, MarkOf(root.Status("."u8)!.Value), allocatedBytes: 0);
        if (onlyName is null)
            Add(root, "");
        else if (root.Status(ByteName.ToBytes(onlyName)) is { Kind: FileKind.Regular } status)
            Add(onlyName, MarkOf(status), (long)status.AllocatedBytes);
    }

    private TreeIndex(TreeIndex all, Func<int, bool> keeps)
    {
        _sinceNs = all._sinceNs;
        foreach (var (position, (path, mark)) in all._files.Index())
            if (keeps(position))
                Add(path, mark, all._allocatedBytes[position]);
    }

    public IEnumerable<KeyValuePair<string, FileMark>> Files => _files;

    public int Count => _files.Count;

    /// <summary>The total size of all files. A file with several names (hard links) is counted once.</summary>
    public long Bytes => _files.Values.Where(f => f.Kind == FileKind.Regular).DistinctBy(f => (f.Device, f.Inode)).Sum(f => (long)f.Size);

    /// <exception cref="IOException">A path is too long.</exception>
    public static TreeIndex Read(string path)
    {
        var (directory, onlyName) = WholeTree.Split(path);
        using var root = WholeTree.Open(directory);
        return new(root, onlyName);
    }

    /// <summary>The disk space that the files take.</summary>
    public long AllocatedBytes => _allocatedBytes.Sum();

    public FileMark this[string path] => _files[path];

    /// <summary>Returns an index with only some of the files, which are chosen by their positions.</summary>
    public TreeIndex Where(Func<int, bool> keeps) => new TreeIndex(this, keeps);

    /// <summary>Returns the paths of an earlier index that no longer exist, or that now have another type of file. If a
    /// whole directory is gone, only its own path is returned.</summary>
    public IReadOnlyList<string> GoneSince(TreeIndex before)
    {
        var (gone, last) = (new List<string>(), "/");
        foreach (var (path, mark) in before._files)
        {
            if (path.StartsWith(last, StringComparison.Ordinal) || (_files.TryGetValue(path, out var now) && now.Kind == mark.Kind))
                continue;
            gone.Add(path);
            last = path + "/";
        }
        return gone;
    }

    /// <summary>Returns the paths that must be copied again: changed files with all their names (hard links), and the
    /// directories above them. Copying a file changes the time of its directory, so the time of the directory must be
    /// restored.</summary>
    /// <param name="before">The index of the last copy, or null if nothing was copied yet.</param>
    public IReadOnlyList<string> ChangedSince(TreeIndex? before)
    {
        if (before is null)
            return [.. _files.Keys];
        var changed = _files.Where(f => before.MayDiffer(f.Key, f.Value)).Select(f => f.Key).ToHashSet(StringComparer.Ordinal);
        var linked = changed.Select(p => _files[p]).Where(f => f is { Kind: FileKind.Regular, Links: > 1 }).Select(f => (f.Device, f.Inode)).ToHashSet();
        if (linked.Count > 0)
            changed.UnionWith(_files.Where(f => linked.Contains((f.Value.Device, f.Value.Inode))).Select(f => f.Key));
        foreach (var path in changed.Concat(GoneSince(before)).ToList())
            changed.Add(ParentOf(path));
        // Always include the root directory, because a tar needs at least one entry.
        changed.Add(Root);
        return [.. _files.Keys.Where(changed.Contains)];
    }

    public static string ParentOf(string path) => path.LastIndexOf('/') is > 0 and var slash ? path[..slash] : Root;

    private bool MayDiffer(string path, FileMark now) => !_files.TryGetValue(path, out var known) || known != now || known.ChangedNs >= _sinceNs - StepNs;

    private void Add(string path, FileMark mark, long allocatedBytes)
    {
        _files.Add(path, mark);
        _allocatedBytes.Add(allocatedBytes);
    }

    private void Add(ByteDirectory directory, string prefix)
    {
        TreePacker.CheckLength(prefix);
        foreach (var name in directory.List().Select(n => ByteName.FromBytes(n)).Order(StringComparer.Ordinal))
        {
            // Leave out sockets, because they are useless without the program that listens on them.
            if (directory.Status(ByteName.ToBytes(name)) is not { Kind: not FileKind.Socket } status)
                continue;
            Add(prefix + name, MarkOf(status), (long)status.AllocatedBytes);
            using var opened = status.Kind == FileKind.Directory
                ? directory.Below(ByteName.ToBytes(name), FileKind.Directory) : null;
            if (opened is not null)
                using (var child = ByteDirectory.Open(opened))
                    Add(child, prefix + name + "/");
        }
    }

    public static FileMark MarkOf(FileStatus status) => new FileMark(
        status.Kind, status.Device, status.Inode, status.Links, status.Size,
        (status.ModifiedSeconds * 1_000_000_000) + status.ModifiedNanoseconds,
        (status.ChangedSeconds * 1_000_000_000) + status.ChangedNanoseconds);
}
