using System.Collections.Concurrent;

namespace Orchestrator.Engine.Volumes;

// This part of VolumeStore lets backups and restores use a block device or a file server. The cluster names such a
// volume in each call, because no container may have mounted it on this machine.
public sealed partial class VolumeStore
{
    private readonly ConcurrentDictionary<object, string> _reached = [];

    /// <summary>Makes the files available under the volume's name, until the result is disposed.</summary>
    /// <param name="source">The file system of a volume, or null for a path.</param>
    /// <exception cref="ContainerException">The volume cannot be mounted.</exception>
    public IDisposable Reach(string name, VolumeSource? source)
    {
        var use = new ReachedUse(this, $"a copy {Guid.NewGuid():N}");
        if (source is not null)
            Mount(name, source, use.Id, null, "");
        _reached[use] = name;
        return use;
    }

    public bool IsReached(string name) => _reached.Values.Contains(name);

    private sealed record ReachedUse(VolumeStore Store, string Id) : IDisposable
    {
        public void Dispose()
        {
            Store._reached.TryRemove(this, out _);
            Store.Leave(Id);
        }
    }

    // The files belong to no node, so this place keeps no record of them.
    private sealed class ReachedPlace(VolumeStore store) : IVolumePlace
    {
        public Task<T> TakeAsync<T>(string name, string arrival, Func<string, Task<T>> fill)
        {
            var path = store.PathOf(name);
            store.ReplacedFiles.CheckRoomFor(path);
            return File.Exists(path) ? new FileArrival(path, arrival).FillAsync(fill)
                : new PathArrival(path, arrival).FillAsync(fill);
        }

        public void Settle(string name, string arrival)
        {
            var path = store.PathOf(name);
            var (file, directory) = (new FileArrival(path, arrival), new PathArrival(path, arrival));
            if (!file.IsComplete && !directory.IsComplete)
                return;
            if (file.IsComplete)
                file.Replace();
            else
                directory.Replace();
            (file.IsComplete ? file.Beside : directory).End(store.ReplacedFiles, name, null);
        }

        public void Decline(string name, string arrival) => store.Paths.Decline(store.PathOf(name), arrival);
    }
}
