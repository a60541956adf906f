using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>New content for a bind mount that is a single file. It waits beside the file.</summary>
/// <param name="path">The file, or a link to it.</param>
/// <param name="id">Identifies the move or the restore.</param>
internal sealed class FileArrival(string path, string id)
{
    private readonly string _file = File.Exists(path) ? FileSystem.RealPath(path) : path;

    public bool IsComplete => Beside.IsComplete;

    public PathArrival Beside => new PathArrival(Path.GetDirectoryName(_file)!, $"file.{id}");

    public Task<T> FillAsync<T>(Func<string, Task<T>> fill)
    {
        if (Directory.Exists(_file) && !PathArrival.IsEmpty(_file))
            throw new ContainerException($"{path} is a directory on this machine, and not a single file");
        DeliveredPaths.MakeParent(_file);
        return Beside.ReceiveAsync(async place =>
        {
            var result = await fill(place);
            return Directory.GetFileSystemEntries(place) is [var only]
                && FileSystem.Status(only)?.Kind == FileKind.Regular ? result
                : throw new ContainerException($"{path} is a single file, so its archive must have exactly one file");
        });
    }

    /// <summary>Puts the new file in the place of the present one. It can be repeated after a crash.</summary>
    public void Replace()
    {
        if (Directory.GetFiles(Beside.NewFiles) is not [var arrived])
            return;
        var old = Path.Combine(Directory.CreateDirectory(Beside.OldFiles).FullName, Path.GetFileName(_file));
        if (File.Exists(_file))
            DurableFile.Rename(_file, old);
        // A runtime makes an empty directory in place of a missing file.
        else if (Directory.Exists(_file))
            Directory.Delete(_file);
        DurableFile.Rename(arrived, _file);
    }
}
