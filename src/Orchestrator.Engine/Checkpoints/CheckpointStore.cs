using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Checkpoints;

/// <summary>The checkpoints in one container's directory. The caller makes only one change at a time.</summary>
public sealed class CheckpointStore(ContainerEngine engine, Container container)
{
    public const int NameLengthMax = 64, CountMax = 100;

    private readonly string _directory = Path.Combine(container.Directory, "checkpoints");

    // A checkpoint is here while it is written or deleted, so that a crash leaves no part of one under its name.
    private string Unfinished => Path.Combine(_directory, ".unfinished");

    public static bool IsName(string name) => name.Length is > 0 and <= NameLengthMax
        && char.IsAsciiLetterOrDigit(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-');

    public IReadOnlyList<Checkpoint> List() => !Directory.Exists(_directory) ? [] :
    [
        .. Directory.GetDirectories(_directory).Select(path => Find(Path.GetFileName(path))).OfType<Checkpoint>()
            .OrderBy(checkpoint => checkpoint.CreatedAtUnixMs),
    ];

    public Checkpoint? Find(string name)
    {
        if (!IsName(name) || new DirectoryInfo(Path.Combine(_directory, name)) is not { Exists: true } found)
            return null;
        var created = new DateTimeOffset(found.LastWriteTimeUtc).ToUnixTimeMilliseconds();
        return new Checkpoint(name, found.FullName, created, FileTree.SizeBytes(found.FullName));
    }

    /// <summary>Saves the running container, which is frozen meanwhile.</summary>
    /// <param name="name">A valid name that no checkpoint has.</param>
    /// <param name="saved">Called when the checkpoint is on the disk, and before the container can do more.</param>
    /// <exception cref="ContainerException">The container cannot be saved, and continues to run.</exception>
    public async Task CreateAsync(string name, Action saved)
    {
        if (!IsName(name))
            throw new ArgumentException($"\"{name}\" is no name of a checkpoint", nameof(name));
        if (container.Record.Isolation != IsolationLevel.None)
            throw new ContainerException("isolation cannot be combined with checkpoints");
        var searchPath = Criu.RequireSearchPath();
        if (List().Count >= CountMax)
            throw new ContainerException($"it has {CountMax} checkpoints already; remove one first");
        FileTree.Delete(Unfinished);
        DurableFile.MakeDirectory(Unfinished);
        await engine.FreezeAsync(container);
        try
        {
            await engine.Runtime.RunAsync(["save", container.Id, Unfinished, searchPath], []);
            // A restore also needs the container's own files as they are now.
            await Task.Run(() => DurableFile.FlushFileSystem(Unfinished));
            DurableFile.Rename(Unfinished, Path.Combine(_directory, name));
            saved();
        }
        finally
        {
            engine.Thaw(container);
            FileTree.DeleteLeftover(Unfinished);
        }
    }

    public void Remove(Checkpoint checkpoint)
    {
        FileTree.Delete(Unfinished);
        DurableFile.Rename(checkpoint.Directory, Unfinished);
        FileTree.Delete(Unfinished);
    }
}
