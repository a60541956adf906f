using Orchestrator.Engine.Archives;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

// This part of VolumeStore makes additional copies of volumes, which must not take the room of their originals.
public sealed partial class VolumeStore
{
    private const string ListingName = "listing";

    /// <summary>Copies take turns, because each must see the room that the earlier one has left.</summary>
    public SemaphoreSlim CopyTurn { get; } = new SemaphoreSlim(1);

    /// <summary>Removes unused images and build cache if a copy needs their room.</summary>
    /// <returns>The free room afterwards.</returns>
    public DiskRoom MakeRoomFor(DiskRoom copy)
    {
        ReplacedFiles.FreeCaches(copy.Bytes);
        return Free;
    }

    /// <summary>Checks that a copy leaves as much room as it takes, and the disk's reserve.</summary>
    /// <exception cref="ContainerException">Less room would be left.</exception>
    public void CheckSpareRoom(string what, DiskRoom needed)
    {
        var reserveBytes = DiskReserve.BytesOf(root);
        var all = new DiskRoom(needed.Bytes + Math.Max(needed.Bytes, reserveBytes), 2 * needed.Files);
        var free = MakeRoomFor(all with { Bytes = all.Bytes - reserveBytes });
        all.CheckFits($"{what}, with room to spare for other services,", free);
    }

    /// <exception cref="ContainerException">This machine has no such received copy.</exception>
    public string ArrivalPath(string arrival)
    {
        CheckName(arrival);
        var directory = Aside(arrival, Arrived);
        return Directory.Exists(directory) ? DataIn(directory)
            : throw new ContainerException($"the copy {arrival} is no longer on this machine");
    }

    /// <summary>Writes a received copy as a tar. It has marks only if the copy was made without known files.</summary>
    /// <exception cref="ContainerException">This machine has no such copy, or a file cannot be read.</exception>
    public Task<TreeSum> PackArrivalAsync(string arrival, MarkedOutput output, CancellationToken cancellation)
    {
        var data = ArrivalPath(arrival);
        return FindListing(arrival) is { } listing ? TreeListing.Load(listing).PackAsync(data, output, cancellation)
            : WholeTree.PackAsync(data, output.Tar, cancellation);
    }

    /// <summary>Returns the room that a copy would take with its known files, or null if it has all files.</summary>
    public long? FindWholeBytes(string arrival) =>
        FindListing(arrival) is { } listing ? TreeListing.ReadAllocatedBytes(listing) : null;

    /// <summary>Returns whether the pool can copy a volume. A clone would lack the files of subvolumes.</summary>
    internal bool CanClone(string name) => IsPooled(name) && !Pool.IsReadOnly && SubvolumesIn(name) is [];

    internal static string DataIn(string directory) => SubvolumeIn(directory) ?? Path.Combine(directory, "_data");

    /// <summary>Replaces the content of a temporary directory by a writable snapshot of a subvolume.</summary>
    internal void CloneInto(string temporary, string subvolume)
    {
        Discard(temporary);
        Btrfs.Snapshot(subvolume, LinkSubvolume(temporary), isReadOnly: false);
    }

    /// <summary>Turns a filled temporary directory into a copy, which <see cref="Settle"/> can give to any volume.
    /// </summary>
    internal void Arrive(string temporary, string arrival, TreeListing? listing)
    {
        CheckName(arrival);
        listing?.Save(Path.Combine(temporary, ListingName));
        var isClone = SubvolumeIn(temporary) is not null;
        var info = new VolumeInfo(Now, new Dictionary<string, string>(), OfCluster: true, Arrival: arrival);
        (info with { StaysInPool = isClone }).Save(temporary);
        if (!isClone)
            DurableFile.FlushFileSystem(temporary);
        DurableFile.Rename(temporary, Aside(arrival, Arrived));
    }

    private string? FindListing(string arrival)
    {
        CheckName(arrival);
        var path = Path.Combine(Aside(arrival, Arrived), ListingName);
        return File.Exists(path) ? path : null;
    }
}
