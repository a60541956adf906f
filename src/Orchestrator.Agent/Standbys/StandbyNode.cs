using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Snapshots;
using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Reporting;

namespace Orchestrator.Agent.Standbys;

/// <summary>Carries out the leader's orders for volumes with a standby, and reports on them. The disk is read only in
/// its own loops, so that a slow pool delays no heartbeat.</summary>
internal sealed class StandbyNode(StandbyParts parts, Action reportChanged)
{
    private const int GrowMs = 250, RoomMs = 1000, ThinMs = 5000, TendMs = 60_000, ReportMs = 1000, WatchMs = 5000;
    private const long DriftMsMax = 10_000;

    private readonly Channel<bool> _ordered = NewSignal(), _changed = NewSignal();
    private readonly ConcurrentDictionary<string, string> _troubles = new(StringComparer.Ordinal);
    private readonly PoolCleaning _cleaning = new PoolCleaning(parts);
    private volatile StandbyOrders _orders = new();
    private volatile IReadOnlyList<OwnedGroup> _owned = [];
    private volatile IReadOnlyList<FollowedGroup> _followed = [];
    private volatile IReadOnlyList<PooledVolume> _stored = [];
    private volatile IReadOnlyList<string> _arrivals = [];
    private volatile string? _obstacle, _startObstacle, _warning;
    private volatile bool _isReadOnly;

    public IEnumerable<string> Troubles => _troubles.Values.Distinct().Select(text => $"the pool fails: {text}")
        .Concat(_warning is { } warning ? [warning] : []);

    /// <summary>The digests of the images that this node needs after a failover.</summary>
    public IEnumerable<string> Images => _orders.Followed.SelectMany(o => o.Images).Select(image => image.ImageDigest);

    public IReadOnlyList<OwnedGroup> Owned => _owned;

    /// <summary>True if this node owns or follows volumes with a standby.</summary>
    public bool HasOrders => _orders.Owned.Count + _orders.Followed.Count > 0;

    public bool WantsRoom => WantedBytes > 0;

    public void Apply(StandbyOrders orders)
    {
        parts.Grants.Apply(orders);
        SetClock(orders, long.MaxValue);
        _orders = orders;
        _ordered.Writer.TryWrite(true);
    }

    /// <summary>Returns the message of a failure, or null.</summary>
    public Task<string?> TryNoteShutdownAsync() =>
        StandbyParts.TryAsync(() => Task.Run(parts.Volumes.Copies.NoteShutdown));

    public StandbyReport Report() => new StandbyReport
    {
        Volumes = { _stored.Select(Describe) }, Obstacle = _obstacle ?? "", Arrivals = { _arrivals },
        Recalled = { parts.Grants.Answers() }, Displaced = { _cleaning.Displaced },
    };

    /// <summary>Runs until it is cancelled. Only <paramref name="user"/> may connect to the socket.</summary>
    public async Task RunAsync(string socketPath, uint user, CancellationToken stop)
    {
        var arrivals = new ArrivalCleaning(parts.Volumes, parts.Time);
        await Task.WhenAll(
            RepeatAsync("disks", WatchMs, () => Task.Run(ReadObstacle, stop), null, stop),
            RepeatAsync("arrivals", WatchMs, () => Task.Run(() => TendArrivals(arrivals), stop), null, stop),
            RunPoolAsync(socketPath, user, stop));
    }

    private async Task RunPoolAsync(string socketPath, uint user, CancellationToken stop)
    {
        var pool = parts.Volumes.Pool;
        var server = new CopyServer(parts, () => _owned);
        var recovery = new PoolRecovery(parts.Engine);
        // Most nodes never have such a volume, and need none of the loops.
        while (!pool.Exists && _orders is { Owned: [], Followed: [] })
            await _ordered.Reader.ReadAsync(stop);
        await Task.WhenAll(
            RepeatAsync("serve", ThinMs, () => server.RunAsync(socketPath, user, stop), null, stop),
            RepeatAsync("orders", ReportMs, FollowOrdersAsync, _ordered, stop),
            RepeatAsync("report", ReportMs, () => Task.Run(ReadStored, stop), _changed, stop),
            TendAsync("grow", GrowMs, () => pool.Grow(), stop), TendAsync("file", TendMs, pool.TendFile, stop),
            TendAsync("room", RoomMs, () => _cleaning.MakeRoom(_orders, _owned, WantedBytes), stop),
            TendAsync("clock", RoomMs, parts.Volumes.Clock.Save, stop),
            RepeatAsync("mount", RoomMs, () => RecoverAsync(recovery, stop), null, stop),
            TendAsync("thin", ThinMs, () => _cleaning.Thin(_orders, _owned), stop));
        await Task.WhenAll(_owned.Concat<GroupWorker>(_followed).Select(worker => worker.DisposeAsync().AsTask()));
        stop.ThrowIfCancellationRequested();
    }

    private long WantedBytes => _followed.Select(group => group.WantedBytes).DefaultIfEmpty().Max();

    private Task TendAsync(string name, int periodMs, Action step, CancellationToken stop) => RepeatAsync(
        name, periodMs, () => IsWritable ? Task.Run(step, stop) : Task.CompletedTask, null, stop);

    /// <summary>The reason why no container can start on this machine, or null.</summary>
    public string? StartObstacle => _startObstacle;

    private bool IsWritable => parts.Volumes.Pool.IsOpen && !_isReadOnly;

    private async Task RecoverAsync(PoolRecovery recovery, CancellationToken stop)
    {
        _isReadOnly = parts.Volumes.Pool.IsReadOnly;
        if (await recovery.RunAsync(stop))
            parts.Logger.LogWarning("the pool had turned read-only; its containers were killed, and it works again");
    }

    private void ReadObstacle() => _obstacle = (_startObstacle = parts.Engine.StartRoom.FindObstacle())
        ?? (_isReadOnly ? "its pool has turned read-only" : null);

    private void TendArrivals(ArrivalCleaning cleaning)
    {
        cleaning.Run(_orders);
        _arrivals = [.. parts.Volumes.ListArrivals().Order(StringComparer.Ordinal).Take(StandbyCheck.ArrivalsMost)];
    }

    private async Task RepeatAsync(
        string name, int periodMs, Func<Task> step, Channel<bool>? signal, CancellationToken stop)
    {
        for (var hadFailed = false; !stop.IsCancellationRequested;)
        {
            var problem = await StandbyParts.TryAsync(step);
            // A single failure can come from a snapshot that another loop has just deleted.
            if (problem is not null && hadFailed)
                _troubles[name] = problem;
            else
                _troubles.TryRemove(name, out _);
            hadFailed = problem is not null;
            var wait = Tick.Until(TimeSpan.FromMilliseconds(periodMs), parts.Time);
            using var pause = new TimeLimit(wait, parts.Time, stop);
            await (signal?.Reader.ReadAsync(pause.Token).AsTask()
                ?? Task.Delay(Timeout.InfiniteTimeSpan, parts.Time, pause.Token))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowOrdersAsync()
    {
        var orders = _orders;
        // A large step comes from a new leader, for whose times the old offset does not hold.
        SetClock(orders, DriftMsMax);
        _followed = await UpdateAsync(_followed, orders.Followed, order => new(parts, order, NoteChange));
        _owned = await UpdateAsync(_owned, orders.Owned, order => new(parts, order));
        foreach (var (name, epoch, copy) in orders.HandedOver.Select(each => (each.Name, each.Epoch, each.Copy)))
            if (copy is not null && parts.Snapshots.Has(name, copy.Snapshot))
                parts.Volumes.Copies.CommitFirst(name, new GoodCopy(epoch, copy.Snapshot, copy.ClusterMs));
        foreach (var retired in orders.Retired)
            parts.Volumes.Retire(retired.Name, retired.Arrival, retired.Snapshot);
        NoteChange();
    }

    private void SetClock(StandbyOrders orders, long stepMsMax)
    {
        var clusterMs = parts.Now().ClusterMs;
        var wallMs = clusterMs + orders.ClockOffsetMs;
        if (orders.HasClockOffsetMs && clusterMs != 0 && Math.Abs(wallMs - parts.Volumes.Clock.NowMs) <= stepMsMax)
            parts.Volumes.Clock.Set(wallMs);
    }

    // Old workers end first, so that none of them can record a copy after its successor.
    private static async Task<IReadOnlyList<T>> UpdateAsync<T>(
        IReadOnlyList<T> workers, IEnumerable<StandbyOrder> orders, Func<StandbyOrder, T> create)
        where T : GroupWorker
    {
        await Task.WhenAll(workers.Where(w => !orders.Any(w.Continues)).Select(w => w.DisposeAsync().AsTask()));
        var next = new List<T>();
        foreach (var order in orders)
        {
            var known = workers.FirstOrDefault(worker => worker.Continues(order));
            next.Add(known ?? create(order));
            if (known is null)
                next[^1].Start();
            else
                known.Update(order);
        }
        return next;
    }

    private void NoteChange() => _changed.Writer.TryWrite(true);

    private void ReadStored()
    {
        ReadObstacle();
        _warning = parts.Volumes.Pool.Warning;
        var names = _owned.Concat<GroupWorker>(_followed).SelectMany(w => w.Names).Union(parts.Snapshots.Volumes);
        _stored = [.. names.Take(StandbyCheck.VolumesMost).Select(Read)];
        reportChanged();
    }

    private PooledVolume Read(string name)
    {
        var info = parts.Volumes.Find(name);
        var unsent = parts.Snapshots.List(name).Where(snapshot => snapshot.Kind == PoolSnapshot.Unsent);
        var volume = new PooledVolume
        {
            Name = name, HasFiles = info is not null, Arrival = info?.Arrival ?? "",
            NeedsStop = parts.Volumes.ObstacleOf(name) == VolumeStore.InUse && !parts.Volumes.IsPooled(name),
            Unsent = { unsent.TakeLast(StandbyCheck.UnsentMost).Select(snapshot => snapshot.Name) },
        };
        if (parts.Volumes.Copies.Find(name) is { } copy && parts.Snapshots.Has(name, copy.Snapshot))
        {
            (volume.Epoch, volume.Snapshot, volume.FreshMs) = (copy.Epoch, copy.Snapshot, copy.FreshMs);
            (volume.CopyPosition, volume.IsBeforeShutdown) = (copy.Position ?? "", copy.IsBeforeShutdown);
        }
        // The position is unknown while the pool cannot be mounted.
        if (info is not null && parts.Volumes.Pool.Exists == parts.Volumes.Pool.IsOpen)
            (volume.Position, volume.Run) = (parts.Positions.Read(name), parts.Positions.Run);
        return volume;
    }

    private PooledVolume Describe(PooledVolume stored)
    {
        var volume = stored.Clone();
        if (_owned.FirstOrDefault(group => group.Names.Contains(volume.Name)) is { } owned)
        {
            (volume.Problem, volume.IsBehind) = (owned.Problem ?? "", owned.IsBehind);
            volume.AssignedRevision = owned.Order.AssignedRevision;
        }
        _followed.FirstOrDefault(group => group.Names.Contains(volume.Name))?.Describe(volume);
        return volume;
    }

    private static Channel<bool> NewSignal() => Channel.CreateBounded<bool>(1);
}
