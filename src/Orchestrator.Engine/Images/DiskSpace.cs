using System.Text;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Images;

/// <summary>Measures files by their blocks, as <c>du</c> does. A file that an earlier call of this object has counted
/// does not count again, also under another name.</summary>
public sealed class DiskSpace
{
    private const int DepthMax = 500;

    private readonly HashSet<ulong> _counted = [];

    /// <summary>Returns the space that an action frees among some files and directories.</summary>
    public static long FreedBy(Action remove, IReadOnlyCollection<string> paths)
    {
        var before = new DiskSpace().Add(paths);
        remove();
        return Math.Max(0, before - new DiskSpace().Add(paths));
    }

    /// <summary>Returns the space of files and directories of one file system. Missing ones take none.</summary>
    public long Add(IEnumerable<string> paths) => paths.Sum(Add);

    private long Add(string path)
    {
        if (FileSystem.Status(path) is not { } status)
            return 0;
        using var parent = ByteDirectory.Open(Path.GetDirectoryName(path) + "/.");
        return Add(parent, Encoding.UTF8.GetBytes(Path.GetFileName(path)), status.Device, 0);
    }

    private long Add(ByteDirectory parent, byte[] name, ulong device, int depth)
    {
        if (parent.Status(name) is not { } status || status.Device != device || _counted.Contains(status.Inode))
            return 0;
        // Other files can be reached only by their directory, so they need no memory.
        if (depth == 0 || status.Kind == FileKind.Directory || status.Links > 1)
            _counted.Add(status.Inode);
        using var directory = status.Kind == FileKind.Directory && depth < DepthMax ? parent.Enter(name, out _) : null;
        return (long)status.AllocatedBytes + (directory?.List().Sum(n => Add(directory, n, device, depth + 1)) ?? 0);
    }
}
