using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Volumes;

/// <summary>Reads and sets who may write to a single file of a project. It follows no link.</summary>
internal static class DeliveredAccess
{
    private const uint GroupAndOthersWrite = 0x12, GroupAndOthersRead = 0x24;

    /// <summary>Returns what a program may need to write to the file. Root needs no ownership.</summary>
    public static ChosenAccess? Of(string file) => FileSystem.Status(file) is { Kind: FileKind.Regular } status
        ? new ChosenAccess(
            status.Uid == 0 ? null : status.Uid, (status.Uid, status.Gid) == (0, 0) ? null : status.Gid,
            status.Permissions & GroupAndOthersWrite)
        : null;

    public static void Give(string file, ChosenAccess? access)
    {
        using var parent = ByteDirectory.Open(Path.GetDirectoryName(file) + "/.");
        using var handle = parent.Below(ByteName.ToBytes(ByteName.FromText(Path.GetFileName(file))), FileKind.Regular);
        if (access is null || handle is null || FileSystem.Status(handle) is not { Kind: FileKind.Regular } status)
            return;
        FileSystem.ChangeOwner(handle, access.Uid ?? status.Uid, access.Gid ?? status.Gid);
        // A new version that others may not even read is meant to be private.
        var mode = (uint)File.GetUnixFileMode(handle) | (access.Mode & ~GroupAndOthersWrite);
        File.SetUnixFileMode(handle, (UnixFileMode)(mode | (access.Mode & ((mode & GroupAndOthersRead) >> 1))));
    }
}
