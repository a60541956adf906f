using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Volumes;

namespace Orchestrator.Engine.Snapshots;

/// <summary>The copy of one volume while it is made. It is deleted on disposal unless it has arrived.</summary>
internal sealed class LocalCopy : IDisposable
{
    private readonly VolumeStore _volumes;
    private readonly CopyOrder _order;
    private readonly string _directory;
    private readonly IDisposable? _pin;
    private readonly TreePasses _passes;
    private readonly TreeCopy _copy;

    public LocalCopy(VolumeStore volumes, CopyOrder order)
    {
        (_volumes, _order, _directory) = (volumes, order, volumes.NewTemporary());
        if (IsLive)
            volumes.Settle(order.Name, order.Arrival);
        Source = IsLive ? volumes.PathOf(order.Name) : volumes.SnapshotPath(order.Name, order.Snapshot);
        IsClone = !IsLive || volumes.CanClone(order.Name);
        _pin = IsLive ? null : volumes.Snapshots.Pin(order.Snapshot);
        _passes = new TreePasses(Source) { Known = order.Known };
        _copy = new TreeCopy(Path.Combine(_directory, "_data"));
    }

    public string Name => _order.Name;

    public string Source { get; }

    /// <summary>The directory with the copied files.</summary>
    public string Files => VolumeStore.DataIn(_directory);

    /// <summary>True if the copy shares its blocks with the source.</summary>
    public bool IsClone { get; }

    /// <summary>True if containers may write to the source.</summary>
    public bool IsLive => _order.Snapshot.Length == 0;

    public DiskRoom MeasureRoom() => DiskRoom.TakenBy(Source, _order.Known);

    /// <summary>Does the part of the work during which containers may run.</summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        if (IsClone)
            return;
        Directory.CreateDirectory(Path.Combine(_directory, "_data"));
        while (!_passes.IsReady)
            await LocalPass.CopyAsync(_passes, _copy, isLast: false, cancellation);
    }

    /// <summary>Copies the changes since the last pass while containers run, which shortens their pause.</summary>
    public Task RefreshAsync(CancellationToken cancellation) => IsClone ? Task.Run(_volumes.Pool.Sync, cancellation)
        : LocalPass.CopyAsync(_passes, _copy, isLast: false, cancellation);

    /// <summary>Brings the copy to the present state of its source. It may be called again.</summary>
    public Task CatchUpAsync(CancellationToken cancellation) => IsClone
        ? Task.Run(() => _volumes.CloneInto(_directory, Source), cancellation)
        : Task.Run(() => LocalPass.CopyAsync(_passes, _copy, isLast: true, cancellation), cancellation);

    /// <exception cref="ContainerException">The copy may lack files, because of a change to its source.</exception>
    public void CheckComplete()
    {
        if (IsLive && (_volumes.PathOf(Name) != Source || !Path.Exists(Source)))
            throw new ContainerException($"the files of volume {Name} were moved during the copy");
        if (IsLive && IsClone && _volumes.SubvolumesIn(Name) is not [])
            throw new ContainerException($"volume {Name} got a btrfs subvolume during the copy; try again");
    }

    /// <summary>Returns null unless the order has known files.</summary>
    public TreeListing? List() => IsClone ? _order.Known?.List(TreeIndex.Read(Files)) : _passes.Listing;

    public Task ArriveAsync() => Task.Run(() => _volumes.Arrive(_directory, _order.NewArrival, List()));

    public void Dispose()
    {
        _pin?.Dispose();
        _passes.Dispose();
        _copy.Dispose();
        VolumeStore.Discard(_directory);
    }
}
