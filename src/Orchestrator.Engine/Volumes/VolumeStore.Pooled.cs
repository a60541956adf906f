using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

// This part of VolumeStore keeps volumes in the pool. The `_data` of such a volume is a link to its subvolume. The link
// is made before the subvolume and deleted after it, so a crash leaves no subvolume that nothing refers to.
public sealed partial class VolumeStore
{
    /// <summary>The obstacle of a volume that can move into the pool when its containers have stopped.</summary>
    public const string InUse = "containers use the volume";

    private readonly ConcurrentDictionary<string, string> _obstacles = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ImmutableHashSet<string>> _mountedBy = new(StringComparer.Ordinal);
    private SnapshotStore? _snapshots;

    public VolumePool Pool { get; } = new(Path.Combine(root, ".pool"), poolBytes);

    public CopyLedger Copies { get; } = new(Path.Combine(root, ".copies"));

    public SnapshotClock Clock { get; init; } = new(Path.Combine(root, ".clock"), TimeProvider.System);

    public SnapshotStore Snapshots =>
        LazyInitializer.EnsureInitialized(ref _snapshots, () => new SnapshotStore(Pool, Copies, Clock));

    /// <summary>Returns whether a container has ended. It is false for a container that is still being made.</summary>
    internal Func<string, bool> HasEnded { private get; init; } = _ => false;

    public bool IsPooled(string name) => !PathStore.IsPath(name) && SubvolumeIn(DirectoryOf(name)) is not null;

    /// <summary>Returns the paths of subvolumes that containers have made. No snapshot has their files.</summary>
    public IReadOnlyList<string> SubvolumesIn(string name) => IsPooled(name) ? Btrfs.SubvolumesIn(PathOf(name)) : [];

    /// <summary>Returns the reason why the volume did not move into the pool when its last container was made.
    /// </summary>
    public string? ObstacleOf(string name) => _obstacles.GetValueOrDefault(name);

    /// <summary>Notes that a container mounts the volume, and first moves its files into the pool or out of it. If
    /// that is impossible, the container gets the files where they are.</summary>
    public void Use(string name, string containerId, bool? inPool)
    {
        lock (LockOf(name))
        {
            if (IsPooled(name))
                OpenSubvolume(name);
            if (inPool is { } wanted && wanted != IsPooled(name) && (wanted || Find(name)?.StaysInPool != true))
                Convert(name, wanted);
            NoteDisk(name);
            _mountedBy.AddOrUpdate(containerId, [name], (_, names) => names.Add(name));
        }
    }

    /// <summary>Makes a writable copy of a snapshot, which <see cref="Settle"/> can give to any volume.</summary>
    public void Clone(string name, string snapshot, string arrival)
    {
        CheckName(arrival);
        var arriving = NewTemporary();
        using var pin = Snapshots.Pin(snapshot);
        try
        {
            Btrfs.Snapshot(SnapshotPath(name, snapshot), LinkSubvolume(arriving), isReadOnly: false);
            new VolumeInfo(Now, new Dictionary<string, string>(), OfCluster: true, Arrival: arrival).Save(arriving);
            DurableFile.Rename(arriving, Aside(arrival, Arrived));
        }
        finally
        {
            Discard(arriving);
        }
    }

    /// <exception cref="ContainerException">The snapshot does not exist.</exception>
    public string SnapshotPath(string name, string snapshot) => Snapshots.Has(name, snapshot)
        ? Snapshots.PathOf(name, snapshot) : throw new ContainerException($"volume {name} has no snapshot {snapshot}");

    /// <summary>Returns whether the snapshot still shows the files of the volume.</summary>
    public bool IsUnchanged(string name, string snapshot)
    {
        bool IsSame() => Btrfs.IsUnchanged(PathOf(name), Snapshots.PathOf(name, snapshot));
        if (!Snapshots.Has(name, snapshot) || !IsSame())
            return false;
        Pool.Sync();
        return IsSame() && SubvolumesIn(name) is [];
    }

    /// <summary>Removes the files of a volume whose standby was promoted. If they have changed since the promoted
    /// snapshot, they stay as a snapshot. Nothing happens while a container still uses them.</summary>
    public void Retire(string name, string arrival, string promoted)
    {
        lock (LockOf(name))
        {
            if (Find(name) is not { } info || (info.Arrival ?? "") != arrival || !IsPooled(name) || IsUsed(name))
                return;
            Pool.Open();
            if (!IsUnchanged(name, promoted))
                KeepAs(PoolSnapshot.Unsent, name);
            SetAside(name, "the standby has taken over");
        }
    }

    /// <summary>Mounts the pool if there is one. A failure is reported when a container needs the pool.</summary>
    internal void RecoverPool()
    {
        try
        {
            if (Pool.Exists)
                Pool.Open();
        }
        catch (IOException)
        {
            // Containers with other volumes must still start.
        }
    }

    private bool IsUsed(string name) => _mountedBy.Any(user => user.Value.Contains(name) && !HasEnded(user.Key));

    private void OpenSubvolume(string name)
    {
        if (Pool.Exists)
            Pool.Open();
        CheckWritable(name);
        if (!Directory.Exists(PathOf(name)))
            throw new ContainerException($"the files of volume {name} are missing in {Pool.LiveDirectory}; mount the "
                + $"pool, or continue with the standby by `orc volume failover {name}`");
    }

    private void KeepAs(string kind, string name)
    {
        if (!IsPooled(name) || !Directory.Exists(PathOf(name)))
            return;
        var plain = NewTemporary();
        try
        {
            var source = SubvolumesIn(name) is [] ? PathOf(name) : CopyWithSubvolumes(name, plain);
            Snapshots.Take(name, source, Snapshots.NewName([name], kind));
        }
        finally
        {
            Discard(plain);
        }
    }

    // The copy has directories in place of the subvolumes, and shares its blocks with the volume.
    private string CopyWithSubvolumes(string name, string directory)
    {
        var copy = LinkSubvolume(directory);
        Pool.EnsureSubvolume(copy);
        CopyFiles(name, copy);
        return copy;
    }

    private void CopyFiles(string name, string target) =>
        PoolTool.Run("cp", "--archive", "--reflink=auto", "--no-target-directory", "--", PathOf(name), target);

    private void CheckWritable(string name)
    {
        try
        {
            Pool.CheckWritable();
        }
        catch (IOException e)
        {
            throw new ContainerException($"volume {name}: {e.Message}; or run `orc volume failover {name}`", e);
        }
    }

    /// <returns>The directory of the arrival, or null if it is no promotion, or this node lacks its copy.</returns>
    private string? Promote(string name, string arrival)
    {
        if (EpochIn(arrival) is not { } epoch || IsOlderThanPromoted(name, arrival)
            || Copies.BeginPromotion(name, epoch) is not { } snapshot)
            return null;
        Pool.Open();
        Clone(name, snapshot, arrival);
        return Aside(arrival, Arrived);
    }

    // The arrival ends with the snapshot that the leader has seen here. An owner of an earlier release may have named a
    // later snapshot by a clock that was set back, but then the node has both.
    private bool IsOlderThanPromoted(string name, string arrival) => arrival.Split('-', 5) is [_, _, _, _, var promoted]
        && string.CompareOrdinal(Copies.Find(name)?.Snapshot, promoted) < 0 && !Snapshots.Has(name, promoted);

    private static ulong? EpochIn(string arrival) => arrival.Split('-') is ["standby", var number, ..]
        && ulong.TryParse(number, CultureInfo.InvariantCulture, out var epoch) ? epoch : null;

    private void Convert(string name, bool intoPool)
    {
        var other = NewTemporary();
        try
        {
            _obstacles.TryRemove(name, out _);
            var target = IsUsed(name) ? throw new IOException(InUse) : MakeRoom(name, other, intoPool);
            CopyFiles(name, target);
            DurableFile.FlushFileSystem(target);
            FileSystem.Exchange(Path.Combine(other, "_data"), Path.Combine(DirectoryOf(name), "_data"));
            DurableFile.FlushDirectory(DirectoryOf(name));
            // Files that have just arrived still have their source.
            if (Find(name) is not { Arrival: not null, Stamp: null } && !PathArrival.IsEmpty(PathOf(name)))
                ReplacedFiles.Keep(
                    other, name, $"the files were copied {(intoPool ? "into" : "out of")} the pool", Find(name)?.Stamp);
        }
        catch (Exception e) when (e is IOException or ContainerException)
        {
            _obstacles[name] = e.Message;
        }
        Discard(other);
    }

    private string MakeRoom(string name, string directory, bool inPool)
    {
        var needed = DiskRoom.TakenBy(PathOf(name));
        if (!inPool)
        {
            needed.CheckFits($"volume {name}", MakeRoomFor(needed));
            return Directory.CreateDirectory(Path.Combine(directory, "_data")).FullName;
        }
        var subvolume = LinkSubvolume(directory);
        Pool.EnsureSubvolume(subvolume);
        Pool.CheckRoom(needed.Bytes);
        return subvolume;
    }

    // The link is relative, so that the data directory can be moved.
    private string LinkSubvolume(string directory)
    {
        var subvolume = Path.Combine(Pool.LiveDirectory, Guid.NewGuid().ToString("N"));
        DurableFile.MakeDirectory(directory);
        File.CreateSymbolicLink(Path.Combine(directory, "_data"), Path.GetRelativePath(directory, subvolume));
        DurableFile.FlushDirectory(directory);
        return subvolume;
    }

    // Users may have made links of their own. The record tells whether `_data` is a mount that could hang.
    internal static string? SubvolumeIn(string directory) =>
        Directory.Exists(Path.Combine(directory, "../.pool")) && VolumeInfo.Load(directory).Source is null
        && new FileInfo(Path.Combine(directory, "_data")).LinkTarget is { } target
        && target.StartsWith("../.pool/live/", StringComparison.Ordinal)
            ? Path.GetFullPath(Path.Combine(directory, target)) : null;
}
