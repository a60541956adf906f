using System.Text;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;

namespace Orchestrator.Agent.ProjectFiles;

/// <summary>Gives the entries of a writable directory new owners and modes. It changes no content, so it is never in
/// conflict with a container.</summary>
/// <param name="tree">The directory.</param>
/// <param name="isSeparate">Returns whether an entry does not follow its directory, as the project's own files.</param>
internal sealed class AccessUpdate(SharedTree tree, Func<string, bool> isSeparate)
{
    private const int MaxDepth = 100;

    public static EntryAccess? AccessOf(SharedTree tree, string name) =>
        tree.StatusOf(OrTop(name)) is { Kind: FileKind.Regular or FileKind.Directory } status
            ? AccessPlan.Of(status.Uid, status.Gid, status.Permissions) : null;

    public void Apply(string name, EntryAccess change)
    {
        if (tree.StatusOf(OrTop(name)) is not { Kind: FileKind.Regular or FileKind.Directory } old)
            return;
        var (uid, gid) = (change.HasUid ? change.Uid : old.Uid, change.HasGid ? change.Gid : old.Gid);
        // A directory comes after its entries, so the next start completes what a crash has ended.
        if ((uid, gid) != (old.Uid, old.Gid))
            HandOver(name, (old.Uid, old.Gid), (uid, gid), depth: 0);
        using var entry = tree.OpenBelow(OrTop(name), old.Kind);
        if (entry is null)
            return;
        FileSystem.ChangeOwner(entry, uid, gid);
        if (change.Mode != 0)
            File.SetUnixFileMode(entry, File.GetUnixFileMode(entry) | (UnixFileMode)change.Mode);
    }

    private static string OrTop(string name) => name.Length == 0 ? "." : name;

    // The client lacks the files that containers have made, so its `chown -R` could not reach them.
    private void HandOver(string name, (uint Uid, uint Gid) from, (uint Uid, uint Gid) to, int depth)
    {
        using var directory = depth < MaxDepth ? tree.Enter(name) : null;
        foreach (var entry in directory?.List() ?? [])
        {
            var inner = ByteName.Join(name, Encoding.UTF8.GetString(entry));
            if (isSeparate(inner) || directory!.Status(entry) is not { } status || status.Uid != from.Uid)
                continue;
            if (status.Kind == FileKind.Directory)
                HandOver(inner, from, to, depth + 1);
            directory.SetOwner(entry, to.Uid, status.Gid == from.Gid ? to.Gid : status.Gid);
        }
    }
}
