using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes.Pool;

namespace Orchestrator.Engine.Snapshots;

/// <summary>Makes snapshots that show several volumes of the pool at one moment.</summary>
public sealed class GroupSnapshot(ContainerEngine engine, IReadOnlyList<string> volumes)
{
    /// <summary>Is called before snapshots are made, and not if nothing has changed.</summary>
    public Action? Taking { get; init; }

    private SnapshotStore Snapshots => engine.Volumes.Snapshots;

    private List<Container> Writers => [.. volumes.SelectMany(v => VolumeUsers.Writers(engine, v)).Distinct()];

    /// <summary>Returns the name of snapshots that have all writes until now. It is <paramref name="last"/> if nothing
    /// has changed since that one.</summary>
    /// <exception cref="IOException">No complete snapshot can be made.</exception>
    public async Task<string> TakeAsync(string last, CancellationToken cancellation)
    {
        CheckComplete();
        var changed = volumes.Where(volume => !engine.Volumes.IsUnchanged(volume, last)).ToList();
        if (changed.Count == 0)
            return last;
        // A snapshot keeps the blocks that the service overwrites, so it could take the last room.
        if (Writers.Count > 0 || volumes.Any(engine.Served.Has))
            engine.Volumes.Pool.CheckRoom();
        Taking?.Invoke();
        return (changed is [var only] ? await TryAsync(name => Task.FromResult(TakeRunning(name, only))) : null)
            ?? await TryAsync(name => TakeFrozenAsync(name, cancellation))
            ?? throw new IOException("the containers could not be paused for long enough to make a snapshot");
    }

    // A snapshot without some files would count as a recent copy, and a failover would lose them without a word.
    private void CheckComplete()
    {
        foreach (var volume in volumes)
            if (engine.Volumes.SubvolumesIn(volume) is [var path, ..])
                throw new IOException($"no copies are made, because volume {volume} contains the btrfs subvolume "
                    + $"\"{path}\"; replace it by a directory, as `orc volume move {volume} NODE --stop` does");
    }

    private async Task<string?> TryAsync(Func<string, Task<bool>> take)
    {
        var (name, isGood) = (Snapshots.NewName(volumes), false);
        try
        {
            if (!await take(name))
                return null;
            CheckComplete();
            isGood = true;
            return name;
        }
        finally
        {
            foreach (var volume in isGood ? [] : volumes)
                Snapshots.Delete(volume, name);
        }
    }

    // No pause is needed if the other volumes are still unchanged after the snapshot of the busy one.
    private bool TakeRunning(string name, string busy)
    {
        var quiet = volumes.Where(volume => volume != busy).ToList();
        Take(name, [.. quiet, busy]);
        return quiet.TrueForAll(volume => engine.Volumes.IsUnchanged(volume, name));
    }

    private async Task<bool> TakeFrozenAsync(string name, CancellationToken cancellation)
    {
        // Most data is written while the containers still run, which shortens their pause.
        engine.Volumes.Pool.Sync();
        Task taking;
        bool stoodStill;
        using (var frozen = new FrozenContainers(engine, engine.Volumes.NewFreezeRecord()) { IsBrief = true })
        {
            await frozen.FreezeAsync(Writers, cancellation);
            using var paused = await engine.Served.PauseAsync(volumes, FreezeTimeouts.Keeper, cancellation);
            taking = Task.Run(() => Take(name, volumes), CancellationToken.None);
            stoodStill = await Task.WhenAny(taking, Task.Delay(FreezeTimeouts.Snapshot, cancellation)) == taking
                && Writers.TrueForAll(frozen.StandsStill);
        }
        await taking;
        return stoodStill;
    }

    private void Take(string name, IEnumerable<string> inOrder)
    {
        foreach (var volume in inOrder)
            Snapshots.Take(volume, engine.Volumes.PathOf(volume), name);
    }
}
