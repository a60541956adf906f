using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;

namespace Orchestrator.Agent.Standbys;

/// <summary>Finds out whether a copy for which the pool was too full would fit without the old snapshots.</summary>
internal sealed class CopyRoom(VolumeStore volumes)
{
    /// <summary>The room that old snapshots must make for the copy, or 0.</summary>
    public long WantedBytes { get; private set; }

    public void Forget() => WantedBytes = 0;

    /// <summary>Counts the rest of the stream, as long as the copy could still fit.</summary>
    /// <param name="takenBytes">The room that the part before the rest has needed.</param>
    /// <param name="rest">The pieces that were not received.</param>
    public async Task MeasureAsync(long takenBytes, IAsyncEnumerable<ReadOnlyMemory<byte>> rest)
    {
        Forget();
        var (neededBytes, possibleBytes) = (takenBytes, volumes.Pool.UsableBytes - KeptBytes());
        await foreach (var piece in rest)
            if ((neededBytes += piece.Length) > possibleBytes)
                return;
        WantedBytes = neededBytes <= possibleBytes ? neededBytes : 0;
    }

    // Shared blocks count twice. So a doubt keeps the history, and the user is told to add room.
    private long KeptBytes() => volumes.Snapshots.Volumes.SelectMany(Kept).Append(volumes.Pool.LiveDirectory)
        .Sum(path => DiskRoom.TakenBy(path).Bytes);

    private IEnumerable<string> Kept(string volume)
    {
        var all = volumes.Snapshots.List(volume);
        var copy = volumes.IsPooled(volume) || all.Count == 0 ? null
            : volumes.Copies.Find(volume)?.Snapshot ?? all[^1].Name;
        return all.Where(snapshot => snapshot.Kind == PoolSnapshot.Unsent || snapshot.Name == copy)
            .Select(snapshot => volumes.Snapshots.PathOf(volume, snapshot.Name));
    }
}
