using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Containers;

namespace Orchestrator.Engine.Snapshots;

/// <summary>Writes a volume as it is at one moment. It is read in place if no container writes to it, and otherwise
/// from a copy that <see cref="LocalCopies"/> makes.</summary>
public sealed class VolumeSnapshot(ContainerEngine engine, string name)
{
    /// <param name="ofCopy">It is set if the directory is a copy that lacks the known files.</param>
    private delegate Task<TreeSum> Pack(string directory, TreeListing? ofCopy);

    /// <summary>True if the cluster keeps all replicas away from the volume, so that it needs no copy.</summary>
    public bool IsHeld { get; init; }

    /// <summary>The time for which the containers were frozen.</summary>
    public TimeSpan Frozen { get; private set; }

    private bool HasWriters => VolumeUsers.Writers(engine, name).Any() || engine.Served.Has(name);

    /// <summary>Writes the volume as a tar.</summary>
    /// <exception cref="ContainerException">The disk has no room for the copy. Or the last pass takes too long, during
    /// which the containers are frozen.</exception>
    public Task<TreeSum> WriteAsync(string arrival, Stream output, CancellationToken cancellation) =>
        WriteAsync(arrival, null, (directory, _) => WholeTree.PackAsync(directory, output, cancellation), cancellation);

    /// <summary>Writes the volume as a tar without the known files, which are not copied either.</summary>
    /// <exception cref="ContainerException">The disk has no room for the copy, or the last pass takes too long.
    /// </exception>
    public Task<TreeSum> WriteAsync(
        string arrival, KnownFiles known, MarkedOutput output, CancellationToken cancellation)
    {
        async Task<TreeSum> PackAsync(string directory, TreeListing? ofCopy)
        {
            var listing = ofCopy ?? await WholeTree.RunAsync(() => known.ListInPlace(directory));
            return await listing.PackAsync(directory, output, cancellation);
        }

        return WriteAsync(arrival, known, PackAsync, cancellation);
    }

    private async Task<TreeSum> WriteAsync(string arrival, KnownFiles? known, Pack pack, CancellationToken cancellation)
    {
        engine.Volumes.Settle(name, arrival);
        // A clone costs nothing, and lets a container start while the tar is written.
        if (!HasWriters && (IsHeld || !engine.Volumes.CanClone(name)))
            return await WriteUnusedAsync(pack);
        var order = new CopyOrder(name, arrival, NewArrival: "") { Known = known };
        var (copies, sum) = (new LocalCopies(engine, [order]) { IsBrief = true }, default(TreeSum));
        async Task PackAsync(LocalCopy copy) => sum = await pack(copy.Files, await WholeTree.RunAsync(copy.List));
        await Task.Run(() => copies.UseAsync(PackAsync, cancellation), cancellation);
        Frozen = copies.Frozen;
        return sum!;
    }

    private async Task<TreeSum> WriteUnusedAsync(Pack pack)
    {
        var sum = await pack(engine.Volumes.PathOf(name), null);
        return !HasWriters ? sum : throw new ContainerException(
            $"volume {name} was not copied, because a container started to use it during the copy; try again, and the "
                + "container is then paused for a moment");
    }
}
