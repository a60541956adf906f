using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>The user namespace of an isolated container, which is mounted at a path.</summary>
public sealed record UserNamespace(string Path, IdRange Ids)
{
    /// <summary>Moves the owners of a file or tree into the range. No container may have the files yet.</summary>
    internal void Give(string path)
    {
        var status = FileSystem.Status(path) ?? throw new ContainerException($"{path} does not exist");
        FileSystem.ChangeOwner(path, Move(status.Uid), Move(status.Gid));
        if (status.Kind == FileKind.Directory)
            foreach (var entry in Directory.GetFileSystemEntries(path))
                Give(entry);
    }

    private uint Move(uint id) => Ids.ToOutside(id < IdRange.Size ? id : IdRange.Nobody);
}
