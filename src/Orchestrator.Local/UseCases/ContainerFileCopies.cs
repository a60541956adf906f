using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Files;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Volumes;

namespace Orchestrator.Local.UseCases;

/// <summary>Copies files out of containers and into them, and lists changed files. The containers need not
/// run.</summary>
internal sealed class ContainerFileCopies(LocalTable table, ContainerNames names)
{
    /// <summary>Writes a tar. Its first entry is the file or directory at the path. The entry has only the last part of
    /// the path as its name.</summary>
    public async Task CopyOutAsync(
        string name, string path, bool followLink, Stream output, CancellationToken cancellation)
    {
        using var files = Open(name);
        await files.PackAsync(path, followLink, output, cancellation);
    }

    /// <summary>Writes a tar with all files of a container. Volumes and other mounts are empty in it.</summary>
    public Task ExportAsync(string name, Stream output, CancellationToken cancellation)
    {
        var runner = table.Find(name);
        var image = ImageOf(runner);
        var container = ContainerOf(runner);
        return Task.Run(() => ContainerTree.Write(container, image, output, cancellation), cancellation);
    }

    /// <summary>Unpacks a tar into a directory of the container.</summary>
    /// <param name="name">The container.</param>
    /// <param name="path">The directory, or a new name for the first entry.</param>
    /// <param name="input">The tar.</param>
    /// <param name="keepOwners">If false, the files belong to root.</param>
    /// <param name="cancellation">Stops the copy.</param>
    public async Task CopyInAsync(
        string name, string path, Stream input, bool keepOwners, CancellationToken cancellation)
    {
        using var files = Open(name);
        await files.UnpackAsync(path, input, keepOwners, cancellation);
    }

    /// <summary>Gives the files to the container's user. They keep their owners if the container names no user.
    /// </summary>
    public async Task CopyInForUserAsync(string name, string path, Stream input, CancellationToken cancellation)
    {
        var runner = table.Find(name);
        var image = ImageOf(runner);
        var user = runner.Record.Spec.Container.User is { Length: > 0 } own ? own : image.Config.User;
        var layers = new LayerView(image.LayerDirectories);
        var owner = user.Length == 0 ? null
            : ImageUser.Resolve(user, layers.ReadText("/etc/passwd"), layers.ReadText("/etc/group"));
        using var files = Open(runner);
        await files.UnpackAsync(path, input, keepOwners: true, cancellation, owner);
    }

    /// <summary>Lists the files that differ from those of the image.</summary>
    public Task<IReadOnlyList<FileChange>> GetChangesAsync(string name)
    {
        var runner = table.Find(name);
        var image = ImageOf(runner);
        return Task.Run(() => ContainerChanges.Of(Path.GetDirectoryName(runner.Container!.LogPath)!, image));
    }

    public PathStatus? FindStatus(string name, string path)
    {
        using var files = Open(name);
        return files.FindStatus(path);
    }

    private ContainerFiles Open(string name) =>
        names.FindReplica(name) is { } replica ? ContainerFiles.OpenRunning(replica.Running) : Open(table.Find(name));

    private ContainerFiles Open(LocalRunner runner)
    {
        var image = ImageOf(runner);
        var container = ContainerOf(runner);
        var mounts = LocalView.Of(runner, table.Around).Mounts.Zip(runner.Record.Spec.Container.Mounts)
            .Select(m => new StoppedMount(m.First.Target, m.First.Source, m.Second.Subpath, m.First.ReadOnly));
        return ContainerFiles.Open(
            container, image, mounts.Where(m => m.Source.Length > 0), runner.Record.Spec.Container.WorkingDir);
    }

    private static Container ContainerOf(LocalRunner runner) => runner.Container
        ?? throw LocalRefusal.Conflict($"container {runner.Name} could not be set up, so it has no files");

    private StoredImage ImageOf(LocalRunner runner) => table.Around.ImageOf(runner.Record)
        ?? throw LocalRefusal.Conflict($"the image of container {runner.Name} is no longer on this machine");
}
