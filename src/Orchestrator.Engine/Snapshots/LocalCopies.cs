using System.Diagnostics;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Snapshots;

/// <summary>Copies volumes of this machine as they all are at one moment. A database may have its log in a second
/// volume, and a single volume is a group of one. Volumes in the pool are cloned. Others are copied in passes, each
/// with the changes since the previous one, and their containers are frozen only for the last.</summary>
public sealed class LocalCopies(ContainerEngine engine, IReadOnlyList<CopyOrder> orders)
{
    private const int MaxExtraPasses = 3;
    private const string WayWithoutCopy = "; the copy goes to the agent's disk, and a snapshot or a schedule with "
        + "--stop needs none, because it stops the replicas meanwhile";

    private static readonly TimeSpan ShortTime = TimeSpan.FromSeconds(1);

    private readonly List<LocalCopy> _copies = [];

    /// <summary>True if the copies are deleted soon, so that they need leave no room to spare.</summary>
    public bool IsBrief { get; init; }

    public SharedMoment? Moment { get; init; }

    /// <summary>True if the copies fit together, but may not show the shared moment.</summary>
    public bool HasMissedMoment { get; private set; }

    /// <summary>The time for which the containers were frozen.</summary>
    public TimeSpan Frozen { get; private set; }

    private VolumeStore Volumes => engine.Volumes;

    private string Names => string.Join(", ", orders.Select(order => order.Name));

    private IEnumerable<string> Live => _copies.Where(copy => copy.IsLive).Select(copy => copy.Name);

    private List<Container> Writers => [.. Live.SelectMany(name => VolumeUsers.Writers(engine, name)).Distinct()];

    /// <summary>Makes the copies, and keeps them as arrivals.</summary>
    /// <exception cref="ContainerException">Room is short, or the data changes too fast.</exception>
    /// <exception cref="IOException">The pool is too full, or a file cannot be copied.</exception>
    public Task MakeAsync(CancellationToken cancellation) => UseAsync(copy => copy.ArriveAsync(), cancellation);

    /// <summary>Makes the copies, hands each to <paramref name="use"/>, and deletes those that have not arrived.
    /// </summary>
    internal async Task UseAsync(Func<LocalCopy, Task> use, CancellationToken cancellation)
    {
        try
        {
            foreach (var order in orders)
                _copies.Add(new LocalCopy(Volumes, order));
            await (_copies.TrueForAll(copy => copy.IsClone) ? FillAsync(cancellation) : FillInTurnAsync(cancellation));
            if (Moment is not null)
                await MeetAsync(Moment, cancellation);
            _copies.ForEach(copy => copy.CheckComplete());
            foreach (var copy in _copies)
                await use(copy);
        }
        finally
        {
            _copies.ForEach(copy => copy.Dispose());
        }
    }

    private async Task FillInTurnAsync(CancellationToken cancellation)
    {
        await Volumes.CopyTurn.WaitAsync(cancellation);
        try
        {
            CheckRoom($"a copy of volume {Names}", RoomOf(_copies.Where(copy => !copy.IsClone)));
            await FillAsync(cancellation);
        }
        finally
        {
            Volumes.CopyTurn.Release();
        }
    }

    private void CheckRoom(string what, DiskRoom needed)
    {
        if (!IsBrief)
            Volumes.CheckSpareRoom(what, needed);
        else if (Moment is not null
            || orders.Any(order => VolumeUsers.Of(engine, order.Name).Any() || engine.Served.Has(order.Name)))
            needed.CheckFits(what, Volumes.MakeRoomFor(needed), WayWithoutCopy);
        else
            // Unused volumes can be read in place after a refusal, so their copy is not worth a full disk.
            needed.Times(2).CheckFits($"{what}, with room to spare,", Volumes.Free);
    }

    private async Task FillAsync(CancellationToken cancellation)
    {
        if (_copies.FindAll(copy => copy.IsClone) is [_, ..] clones)
            PreparePool(clones);
        foreach (var copy in _copies)
            await copy.PrepareAsync(cancellation);
        if (Moment is not null)
            return;
        await (_copies is [{ IsClone: true } only] ? only.CatchUpAsync(cancellation) : EndFrozenAsync(cancellation));
    }

    // The turn has ended by now, because another copy of this machine may be among those that are awaited.
    private async Task MeetAsync(SharedMoment moment, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        await moment.Prepared().WaitAsync(cancellation);
        for (var passes = 0; passes < MaxExtraPasses && clock.Elapsed > ShortTime; passes++)
        {
            clock.Restart();
            foreach (var copy in _copies)
                await copy.RefreshAsync(cancellation);
        }
        await moment.CaughtUp().WaitAsync(cancellation);
        await EndFrozenAsync(cancellation);
    }

    private void PreparePool(List<LocalCopy> clones)
    {
        Volumes.Pool.CheckWritable();
        // A clone that stays takes its whole size in the end. Below twice the reserve, the pool deletes snapshots.
        // A backup is made in any case, because it matters most when the pool is in trouble.
        if (!IsBrief)
            Volumes.Pool.CheckRoom(RoomOf(clones).Bytes + Volumes.Pool.ReserveBytes);
        // Most data is written while the containers still run, which shortens their pause.
        if (_copies.Count > 1 || Moment is not null)
            Volumes.Pool.Sync();
    }

    private async Task EndFrozenAsync(CancellationToken cancellation)
    {
        using var limit = new TimeLimit(FreezeTimeouts.Copy, cancellation);
        var (pass, clock) = (Task.CompletedTask, Stopwatch.StartNew());
        try
        {
            using var frozen = new FrozenContainers(engine, Volumes.NewFreezeRecord());
            using var paused = await engine.Served.PauseAsync(Live, FreezeTimeouts.Keeper, limit.Token);
            Task<bool>? areOthersPaused = null;
            do
            {
                HasMissedMoment = areOthersPaused is not null;
                await frozen.FreezeAsync(Writers, limit.Token);
                areOthersPaused ??= AwaitOthersAsync(cancellation);
                foreach (var copy in _copies)
                    await (pass = copy.CatchUpAsync(limit.Token)).WaitAsync(limit.Token);
            }
            // A container that was started or thawed during the last pass may have written something.
            while (!Writers.TrueForAll(frozen.StandsStill));
            HasMissedMoment |= !await areOthersPaused || !Writers.TrueForAll(frozen.StandsStill);
            Frozen = clock.Elapsed;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new ContainerException(
                $"the data of volume {Names} changes so fast that a copy would pause its containers for more than "
                + $"{FreezeTimeouts.Copy.TotalSeconds:0} s; "
                + (IsBrief ? "use --stop to stop them meanwhile" : "x-orc-standby allows copies without a pause"));
        }
        finally
        {
            // A system call cannot be cancelled. The containers run again meanwhile, but its directory must stay.
            await pass.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> AwaitOthersAsync(CancellationToken cancellation)
    {
        var paused = Moment?.Paused() ?? Task.CompletedTask;
        await paused.WaitAsync(FreezeTimeouts.Others, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return paused.IsCompletedSuccessfully;
    }

    private static DiskRoom RoomOf(IEnumerable<LocalCopy> copies)
    {
        var taken = copies.Select(copy => copy.MeasureRoom()).ToList();
        return new DiskRoom(taken.Sum(room => room.Bytes), taken.Sum(room => room.Files));
    }
}
