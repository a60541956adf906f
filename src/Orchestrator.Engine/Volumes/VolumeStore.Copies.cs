using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

// This part of VolumeStore makes additional copies of volumes, which must not take the room of their originals.
public sealed partial class VolumeStore
{
    private const long SpareBytesMost = 10L << 30;

    /// <summary>Copies take turns, because each must see the room that the earlier one has left.</summary>
    public SemaphoreSlim CopyTurn { get; } = new SemaphoreSlim(1);

    /// <summary>Checks that a copy leaves as much room as it takes, and a tenth of the disk or 10 GiB.</summary>
    /// <exception cref="ContainerException">Less room would be left.</exception>
    public void CheckSpareRoom(string what, DiskRoom needed)
    {
        var spareBytes = Math.Min((long)FileSystem.Space(root).TotalBytes / 10, SpareBytesMost);
        new DiskRoom(needed.Bytes + Math.Max(needed.Bytes, spareBytes), 2 * needed.Files)
            .CheckFits($"{what}, with room to spare for other services,", Free);
    }

    /// <exception cref="ContainerException">This machine has no such received copy.</exception>
    public string ArrivalPath(string arrival)
    {
        CheckName(arrival);
        var directory = Aside(arrival, Arrived);
        return Directory.Exists(directory) ? SubvolumeIn(directory) ?? Path.Combine(directory, "_data")
            : throw new ContainerException($"the copy {arrival} is no longer on this machine");
    }

    /// <summary>Replaces the content of a temporary directory by a writable snapshot of a subvolume.</summary>
    internal void CloneInto(string temporary, string subvolume)
    {
        Discard(temporary);
        Btrfs.Snapshot(subvolume, LinkSubvolume(temporary), isReadOnly: false);
    }

    /// <summary>Turns a filled temporary directory into a copy, which <see cref="Settle"/> can give to any volume.
    /// </summary>
    internal void Arrive(string temporary, string arrival)
    {
        CheckName(arrival);
        var isClone = SubvolumeIn(temporary) is not null;
        var info = new VolumeInfo(Now, new Dictionary<string, string>(), OfCluster: true, Arrival: arrival);
        (info with { StaysInPool = isClone }).Save(temporary);
        if (!isClone)
            DurableFile.FlushFileSystem(temporary);
        DurableFile.Rename(temporary, Aside(arrival, Arrived));
    }
}
