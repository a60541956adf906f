using System.Text;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>Gives files that have no owner of their own to a user. It follows no link, because a container may write
/// there at the same time.</summary>
internal static class RootFiles
{
    private const int MaxDepth = 100;

    public static void Give(string path, uint uid, uint gid)
    {
        if (uid == 0)
            return;
        using var parent = ByteDirectory.Open(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(path)) + "/.");
        Give(parent, Encoding.UTF8.GetBytes(Path.GetFileName(Path.TrimEndingDirectorySeparator(path))), (uid, gid), 0);
    }

    // A directory comes after its entries, so the next start completes what a crash has ended.
    private static void Give(ByteDirectory parent, byte[] name, (uint Uid, uint Gid) user, int depth)
    {
        if (parent.Status(name) is not { Uid: 0, Gid: 0, Kind: FileKind.Directory or FileKind.Regular })
            return;
        using var handle = depth < MaxDepth ? parent.Below(name, FileKind.Directory) : null;
        using var directory = handle is null ? null : ByteDirectory.Open(handle);
        foreach (var entry in directory?.List() ?? [])
            Give(directory!, entry, user, depth + 1);
        parent.SetOwner(name, user.Uid, user.Gid);
    }
}
