using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

// This part of VolumeStore writes volumes as tars, and receives them from other nodes or from backups. A received copy,
// called an arrival, is stored beside the volume until the cluster decides to use it. So an interrupted transfer leaves
// the old volume unchanged.
public sealed partial class VolumeStore
{
    private const string Unfinished = "new", Arriving = "arriving", Arrived = "arrived", Replaced = "old", Removed = "removed", Frozen = "frozen";

    /// <summary>
    /// Receives a volume as a tar and stores it as a copy with the name <paramref name="arrival"/>.
    /// <see cref="Settle"/> with this name later replaces the volume's data by the copy. When this method returns, all
    /// data is flushed to disk.
    /// </summary>
    /// <exception cref="ContainerException">The stream is not a valid tar, or ends early.</exception>
    public Task<TreeSum> TakeAsync(string name, string arrival, Stream tar, CancellationToken cancellation) =>
        TakeAsync(name, arrival, data => WholeTree.TakeAsync(data, tar, cancellation));

    /// <summary>
    /// Receives a volume from <see cref="TreePasses"/>, which sends a tar for each pass. The first has all files, and
    /// each further one has the changes since then.
    /// </summary>
    public Task<TreeSum> TakeAsync(string name, string arrival, Func<TreeCopy, Task> fill) => TakeAsync(name, arrival, async data =>
    {
        using var copy = new TreeCopy(data);
        await fill(copy);
        return copy.Sum;
    });

    /// <summary>Starts to copy the volume while containers write to it. Each pass copies the changes since the previous
    /// one.</summary>
    public TreePasses ReadInPasses(string name, string arrival)
    {
        Settle(name, arrival);
        return new TreePasses(PathOf(name));
    }

    /// <summary>
    /// Replaces the data of the volume by the received copy with the name <paramref name="arrival"/>, unless that was
    /// already done. If the name is empty, there is no copy, and the volume must already have data that was created on
    /// this machine.
    /// </summary>
    /// <exception cref="ContainerException">The data is not on this machine.</exception>
    public void Settle(string name, string arrival) => PlaceOf(name).Settle(name, arrival);

    /// <summary>Deletes a copy of a volume that this node has received, but that the cluster will not use.</summary>
    public void Decline(string name, string arrival)
    {
        CheckName(arrival);
        PlaceOf(name).Decline(name, arrival);
    }

    /// <summary>Returns the names of the complete copies that have not become a volume.</summary>
    public IReadOnlyList<string> ListArrivals() => [.. ArrivedDirectories().Select(ArrivalIn).OfType<string>()];

    /// <summary>Deletes a copy that <see cref="ListArrivals"/> has returned.</summary>
    public void DeleteArrival(string arrival)
    {
        foreach (var directory in ArrivedDirectories().Where(directory => ArrivalIn(directory) == arrival))
        {
            // The subvolume in a pool that is not mounted would stay for ever.
            if (SubvolumeIn(directory) is not null && Pool.Exists)
                Pool.Open();
            var removed = Aside(Guid.NewGuid().ToString("N"), Removed);
            DurableFile.Rename(directory, removed);
            Discard(removed);
        }
    }

    private IVolumePlace PlaceOf(string name) =>
        IsReached(name) ? new ReachedPlace(this) : PathStore.IsPath(name) ? Paths : new OwnPlace(this);

    private async Task<TreeSum> TakeAsync(string name, string arrival, Func<string, Task<TreeSum>> fill)
    {
        CheckName(arrival);
        return await PlaceOf(name).TakeAsync(name, arrival, fill);
    }

    private string[] ArrivedDirectories() => Directory.GetDirectories(root, ".*." + Arrived);

    // Earlier releases named the directory after the volume, so only the record has the name.
    private static string? ArrivalIn(string directory) => VolumeInfo.Load(directory).Arrival;

    /// <summary>Deletes the unfinished copies and half-deleted volumes that a killed agent has left. Complete copies
    /// stay, because the cluster may need them.</summary>
    /// <returns>Completes when the directories are deleted. Copies that begin after this method has returned are not
    /// affected.</returns>
    internal Task RemoveLeftoversAsync()
    {
        string[] endings = [Unfinished, Arriving, Replaced, Removed];
        var leftovers = Directory.EnumerateDirectories(root, ".*").Where(d => endings.Any(e => d.EndsWith("." + e, StringComparison.Ordinal))).ToList();
        return Task.WhenAll(Task.Run(() => leftovers.ForEach(Discard)), Task.Run(Paths.RemoveLeftovers));
    }

    public DiskRoom Free => DiskRoom.FreeAt(root);

    /// <summary>Returns the free space on the disk that has the volume, or would get it.</summary>
    public DiskRoom FreeFor(string name) =>
        !PathStore.IsPath(name) ? IsReached(name) ? DiskRoom.FreeAt(PathOf(name)) : Free
        : Directory.Exists(name) ? DiskRoom.FreeAt(name) : FreeFor(Path.GetDirectoryName(name)!);

    /// <summary>Identifies the file system whose room <see cref="FreeFor"/> returns.</summary>
    public ulong DiskOf(string name) => PathArrival.DiskOf(PathStore.IsPath(name) ? name : root);

    /// <summary>Returns a path for a temporary directory on the same disk as the volumes. If the agent crashes, it
    /// deletes the directory after its restart.</summary>
    internal string NewTemporary() => Aside(Guid.NewGuid().ToString("N"), Unfinished);

    /// <summary>Returns a path for a new file in which <c>FrozenContainers</c> records the containers that it
    /// freezes.</summary>
    internal string NewFreezeRecord() => Aside(Guid.NewGuid().ToString("N"), Frozen);

    internal IReadOnlyList<string> FreezeRecords => Directory.GetFiles(root, ".*." + Frozen);

    // Returns a path for other data in the directory of the volumes. It begins with a dot, so it can never be the path
    // of a volume.
    private string Aside(string id, string what) => Path.Combine(root, $".{id}.{what}");

    /// <summary>Returns the directory of a received copy, or null if there is none. Earlier releases named the
    /// directory after the volume, so this name is tried, too.</summary>
    private string? FindArrived(string name, string arrival) =>
        new[] { Aside(arrival, Arrived), Aside(name, Arrived) }.FirstOrDefault(d => Directory.Exists(d) && VolumeInfo.Load(d).Arrival == arrival);

    private string ExplainMissing(string name) => Find(name) is not null && !IsPooled(name)
        ? $"the files of volume {name} on this machine are not those that the cluster knows, perhaps because the disk "
            + $"was rolled back; {AdviseRestore(name)}, or continue with these files by `orc volume keep {name}`"
        : $"the data of volume {name} should be on this machine, but it is missing, perhaps because the disk was "
            + $"replaced; {AdviseRestore(name)}, or give up the data with `orc volume "
            + $"rm --force {name}`. If it has a standby, use `orc volume failover {name}` instead"
            + (Snapshots.List(name) is [] ? "" : $", or `orc volume restore {name} --at 0s` for its newest snapshot");

    // A node does not know whether the volume has a schedule.
    private static string AdviseRestore(string name) =>
        $"restore a backup with `orc volume backup restore {name}`, or an archive with `orc volume restore {name}`";

    // New files would stay on the agent's disk, and the next boot would mount the old ones over them.
    private void RefuseOtherDisk(string name)
    {
        CheckDisk(name);
        if (Find(name) is { Source: null } && !IsPooled(name) && PathArrival.DiskOf(PathOf(name)) != DiskOf(name))
            throw new ContainerException(
                $"the files of volume {name} cannot be replaced, because {PathOf(name)} leads to another disk; let "
                + "the service mount that disk by its path, and restore into this path");
    }

    private void Receive(string name, string arrival)
    {
        if (Find(name) is { } known && (arrival.Length == 0 || known.Arrival == arrival))
            return;
        if (arrival.Length == 0 || (FindArrived(name, arrival) ?? Promote(name, arrival)) is not { } arrived)
            throw new ContainerException(ExplainMissing(name));
        if (EpochIn(arrival) is null)
            KeepAs(PoolSnapshot.Replaced, name);
        else if (!IsPooled(name) || !Directory.Exists(PathOf(name))
            || !IsUnchanged(name, Copies.Find(name)?.Snapshot ?? ""))
            KeepAs(PoolSnapshot.Unsent, name);
        SetAside(name, "other files have arrived");
        DurableFile.Rename(arrived, DirectoryOf(name));
        Copies.EndPromotion(name);
    }

    private sealed class OwnPlace(VolumeStore store) : IVolumePlace
    {
        public async Task<T> TakeAsync<T>(string name, string arrival, Func<string, Task<T>> fill)
        {
            CheckName(name);
            store.RefuseOtherDisk(name);
            var arriving = store.Aside(arrival, Arriving);
            try
            {
                Directory.CreateDirectory(Path.Combine(arriving, "_data"));
                var sum = await fill(Path.Combine(arriving, "_data"));
                var info = store.Find(name) ?? new VolumeInfo(Now, new Dictionary<string, string>());
                (info with { Arrival = arrival, Unfilled = false, Source = null, OfCluster = true, Stamp = null })
                    .Save(arriving);
                DurableFile.FlushFileSystem(arriving);
                DurableFile.Rename(arriving, store.Aside(arrival, Arrived));
                return sum;
            }
            finally
            {
                FileTree.DeleteLeftover(arriving);
            }
        }

        public void Settle(string name, string arrival)
        {
            CheckName(name);
            store.CheckDisk(name);
            lock (store.LockOf(name))
                store.Receive(name, arrival);
        }

        public void Decline(string name, string arrival) => Discard(store.Aside(arrival, Arrived));
    }
}
