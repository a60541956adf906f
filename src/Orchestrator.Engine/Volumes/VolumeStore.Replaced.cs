using Orchestrator.Engine.Archives;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

// This part of VolumeStore keeps the identities of volumes, and the files that the cluster replaces.
public sealed partial class VolumeStore
{
    private ReplacedStore? _replacedFiles;

    public ReplacedStore ReplacedFiles =>
        LazyInitializer.EnsureInitialized(ref _replacedFiles, () => new ReplacedStore(root, Pool, () => Clock.NowMs));

    /// <summary>Returns the arrival and the identity of a volume or a path, or null if its files are missing.</summary>
    public (string Arrival, DataStamp? Stamp)? Identify(string name)
    {
        if (PathStore.IsPath(name))
            return Path.Exists(name) ? (Paths.Find(name)?.Arrival ?? "", Paths.Find(name)?.Stamp) : null;
        return Find(name) is { Source: null } info && Directory.Exists(PathOf(name))
            ? (info.Arrival ?? "", info.Stamp) : null;
    }

    /// <summary>Writes an identity beside the files, unless other ones have arrived meanwhile.</summary>
    public void Stamp(string name, string arrival, DataStamp stamp)
    {
        if (PathStore.IsPath(name))
        {
            Paths.Stamp(name, arrival, stamp);
            return;
        }
        lock (LockOf(name))
            if (Find(name) is { } info && (info.Arrival ?? "") == arrival)
                (info with { Stamp = stamp }).Save(DirectoryOf(name));
    }

    /// <summary>Writes a snapshot or replaced files as a tar.</summary>
    public static Task<TreeSum> PackDirectoryAsync(string directory, Stream output, CancellationToken stop) =>
        WholeTree.PackAsync(directory, output, stop);

    /// <summary>Removes a volume, but keeps its files among the replaced ones.</summary>
    public void SetAside(string name, string reason)
    {
        lock (LockOf(name))
        {
            // The files of a pool that is not mounted only seem to be missing.
            if (Find(name) is { } info && (Identify(name) is not null || (IsPooled(name) && !Pool.IsOpen)))
                ReplacedFiles.Keep(DirectoryOf(name), name, reason, info.Stamp);
            else
                Remove(name);
            ForgetDisk(name);
        }
    }

    /// <summary>Keeps a received copy among the replaced files of a volume, and returns their id.</summary>
    /// <exception cref="ContainerException">This machine has no such copy.</exception>
    public string SetAsideArrival(string name, string arrival, string reason)
    {
        _ = ArrivalPath(arrival);
        return ReplacedFiles.Keep(Aside(arrival, Arrived), name, reason, null);
    }

    /// <summary>Keeps the files of a snapshot among the replaced ones. They take no further room.</summary>
    public void SetAsideSnapshot(string name, string snapshot, string reason, bool isHistory = false)
    {
        var directory = NewTemporary();
        using var pin = Snapshots.Pin(snapshot);
        try
        {
            Btrfs.Snapshot(SnapshotPath(name, snapshot), LinkSubvolume(directory), isReadOnly: false);
            ReplacedFiles.Keep(directory, name, reason, null, isSnapshot: isHistory);
        }
        finally
        {
            Discard(directory);
        }
    }
}
