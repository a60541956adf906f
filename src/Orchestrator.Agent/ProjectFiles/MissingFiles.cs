using System.Text;
using Orchestrator.Linux;

namespace Orchestrator.Agent.ProjectFiles;

/// <summary>Copies files and links to a tree that lacks them, with their owners and modes. It replaces nothing, and
/// follows no link.</summary>
internal sealed class MissingFiles(SharedTree from, SharedTree to)
{
    private const uint ModesWithoutSetId = 0x3ff;

    public void CopyAll() => Copy(Below(""));

    /// <exception cref="IOException">The disk is full, or a file is in the place of a directory.</exception>
    public void Copy(IEnumerable<string> names)
    {
        foreach (var name in names)
            CopyEntry(name);
        to.Top.SyncFileSystem();
    }

    private IEnumerable<string> Below(string directory) => from.EntriesOf(directory)
        .SelectMany(name => from.StatusOf(name)?.Kind == FileKind.Directory ? Below(name) : [name]);

    private void CopyEntry(string name)
    {
        if (name.Length == 0 || to.StatusOf(name) is not null || from.StatusOf(name) is not { } status)
            return;
        CopyEntry(ByteName.Split(name).Parent);
        using var parent = to.ParentOf(name) ?? throw new IOException($"a file is in the way of {name}");
        // With this beginning, an entry that a crash has left does not count as data.
        var unfinished = Encoding.UTF8.GetBytes($".orc-arrival.{Guid.NewGuid():N}");
        if (!TryCreate(name, status, parent, unfinished))
            return;
        parent.SetOwner(unfinished, status.Uid, status.Gid);
        if (!parent.TryMove(unfinished, parent, SharedTree.LastNameOf(name)))
            parent.Remove(unfinished);
    }

    private bool TryCreate(string name, FileStatus status, ByteDirectory parent, byte[] unfinished)
    {
        if (status.Kind == FileKind.Regular)
            return TryCopyFile(name, status, parent, unfinished);
        if (status.Kind == FileKind.Directory)
            return parent.TryMakeDirectory(unfinished, status.Permissions & ModesWithoutSetId);
        using var source = from.ParentOf(name);
        return status.Kind == FileKind.SymbolicLink && source is not null
            && parent.TryMakeSymbolicLink(unfinished, source.ReadLink(SharedTree.LastNameOf(name)));
    }

    private bool TryCopyFile(string name, FileStatus status, ByteDirectory parent, byte[] unfinished)
    {
        using var source = from.OpenBelow(name, FileKind.Regular);
        using var target = source is null ? null : parent.TryCreateFile(unfinished);
        if (target is null)
            return false;
        var (buffer, offset) = (new byte[1 << 16], 0L);
        for (int count; offset < (long)status.Size && (count = RandomAccess.Read(source!, buffer, offset)) > 0;)
        {
            ByteDirectory.Write(target, buffer.AsSpan(0, count), offset);
            offset += count;
        }
        File.SetUnixFileMode(target, (UnixFileMode)(status.Permissions & ModesWithoutSetId));
        return true;
    }
}
