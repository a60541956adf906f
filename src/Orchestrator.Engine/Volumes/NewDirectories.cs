using System.Collections.Concurrent;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>Creates the missing sources of bind mounts, and gives each to the first user who needs to write there.
/// That may be the user of a later container. A directory that this process has not created keeps its owner.</summary>
internal sealed class NewDirectories
{
    private readonly ConcurrentDictionary<string, ulong> _inodes = new(StringComparer.Ordinal);

    public void Create(string path)
    {
        Directory.CreateDirectory(path);
        if (FileSystem.Status(path) is { } status)
            _inodes[path] = status.Inode;
    }

    /// <summary>A directory with files has a writer already, who could lose its access.</summary>
    public void Give(string path, uint uid, uint gid)
    {
        if (uid != 0 && _inodes.TryRemove(path, out var inode) && FileSystem.Status(path)?.Inode == inode
            && !Directory.EnumerateFileSystemEntries(path).Any())
            RootFiles.Give(path, uid, gid);
    }
}
