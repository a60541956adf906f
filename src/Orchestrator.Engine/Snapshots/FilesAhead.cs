using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Snapshots;

/// <summary>Reads the unknown files of a volume in use, so that the copy for its backup can leave them out. A file that
/// changes meanwhile gets another key, so no backup uses what was read of it.</summary>
public sealed class FilesAhead
{
    // A database would be sent twice. So such files wait for the copy, as long as that takes little of the free room.
    private const long BusyNs = 600 * 1_000_000_000L;
    private const int RoomShare = 10;

    private readonly string _directory;
    private readonly List<(ListedFile File, FileMark Mark)> _files;

    private FilesAhead(string directory, List<(ListedFile, FileMark)> files) =>
        (_directory, _files) = (directory, files);

    /// <param name="free">The room that a copy could take.</param>
    /// <returns>Null if no file is worth reading.</returns>
    public static FilesAhead? TryList(string directory, KnownFiles known, DiskRoom free, DateTimeOffset now)
    {
        DurableFile.FlushFileSystem(WholeTree.Split(directory).Directory);
        var index = TreeIndex.Read(directory);
        var files = known.List(index).Files.Where(file => file.Key != 0)
            .Select(file => (File: file, Mark: index[file.Path]));
        var busySinceNs = ((now - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick) - BusyNs;
        bool IsBusy((ListedFile File, FileMark Mark) each) => !each.File.IsKnown && each.Mark.ModifiedNs > busySinceNs;
        var busy = new DiskRoom(files.Where(IsBusy).Sum(each => (long)each.Mark.Size), files.Count(IsBusy));
        var chosen = busy.Times(RoomShare).Fits(free) ? files.Where(each => !IsBusy(each)) : files;
        return chosen.All(each => each.File.IsKnown) ? null : new FilesAhead(directory, [.. chosen]);
    }

    /// <summary>Writes the entries with their marks. The known files get marks, too.</summary>
    /// <exception cref="ContainerException">A file cannot be read.</exception>
    public Task<TreeSum> PackAsync(MarkedOutput output, CancellationToken cancellation) => WholeTree.PackAsync(
        _directory, output.Tar, (packer, root) => Add(packer, root, output), cancellation);

    private void Add(TreePacker packer, ByteDirectory root, MarkedOutput output)
    {
        // The key of a further name stands for a link to the first one.
        var missed = new HashSet<(ulong Device, ulong Inode)>();
        foreach (var (file, mark) in _files.Where(each => !missed.Contains((each.Mark.Device, each.Mark.Inode))))
        {
            output.Mark(file.Key, file.IsKnown);
            if (!file.IsKnown && !TryAdd(packer, root, file.Path, mark))
                missed.Add((mark.Device, mark.Inode));
        }
        output.Mark(0, false);
    }

    // The rename of a directory changes no key, but can put another file at the path.
    private static bool TryAdd(TreePacker packer, ByteDirectory root, string path, FileMark mark)
    {
        using var opened = root.Below(ByteName.ToBytes(TreeIndex.ParentOf(path)), FileKind.Directory);
        if (opened is null)
            return false;
        using var parent = ByteDirectory.Open(opened);
        var name = ByteName.Split(path).Name;
        try
        {
            return parent.Status(ByteName.ToBytes(name)) is { } status && TreeIndex.MarkOf(status) == mark
                && packer.TryAdd(parent, name, "./" + path);
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT)
        {
            return false;
        }
    }
}
