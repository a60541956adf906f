using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Snapshots;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Agent.Standbys;

/// <summary>Makes the snapshots of volumes that this node owns, and sends them to their standby.</summary>
internal sealed class OwnedGroup(StandbyParts parts, StandbyOrder order) : GroupWorker(parts, order)
{
    private const long AloneMs = 10_000, RetryMs = 1000;

    private readonly Lock _lock = new();
    private Task<string> _taking = Task.FromResult("");
    private string? _last;
    private long _takenMs = long.MinValue;
    private Action? _abort;
    private volatile string? _sendProblem;
    private long _answeredMs, _sentMs = long.MinValue;
    private int _answering;

    /// <summary>True if the standby has shown a copy with writes that these files lack.</summary>
    public bool IsBehind { get; private set; }

    public bool IsAnswering => Volatile.Read(ref _answering) > 0;

    /// <summary>The time of the last answer to the standby.</summary>
    public long AnsweredMs => Interlocked.Read(ref _answeredMs);

    /// <summary>Returns whether the standby has confirmed a copy with all writes before this time.</summary>
    public bool IsSent(long sinceMs) => Interlocked.Read(ref _sentMs) >= sinceMs;

    /// <summary>The snapshots from which the next transfer can send only the changes.</summary>
    public IReadOnlyList<string> Bases { get; private set; } = [];

    /// <summary>Ends the transfer, so that its snapshots can be deleted.</summary>
    public void Abort() => _abort?.Invoke();

    public async Task AnswerAsync(CopyConnection standby, CopyRequest request)
    {
        Interlocked.Increment(ref _answering);
        try
        {
            await SendCopyAsync(standby, request);
        }
        finally
        {
            Interlocked.Exchange(ref _answeredMs, Parts.Time.NowMs());
            Interlocked.Decrement(ref _answering);
        }
    }

    /// <summary>Sends a snapshot of the history. Unsent data stays here, because it is reported by its node.</summary>
    public async Task SendOlderAsync(CopyConnection standby, CopyRequest request)
    {
        var known = request.Volumes.First(volume => volume.Name == request.Older.Volume);
        var own = Parts.Snapshots.List(known.Name).Where(snapshot => snapshot.Kind != PoolSnapshot.Unsent);
        var next = SnapshotHistory.Next([.. own.Select(each => each.Name)], known.Snapshots, request.Older.Before);
        using var pin = Parts.Snapshots.Pin(next?.Snapshot ?? "");
        using var parentPin = Parts.Snapshots.Pin(next?.Parent ?? "");
        await standby.WriteAsync(new CopyAnswer { Snapshot = next?.Snapshot ?? "" }, Ended);
        if (next is not var (snapshot, parent))
            return;
        await Parts.Snapshots.SendAsync(
            known.Name, snapshot, parent, SendFormats.For(request.ReadsHoles),
            stream => standby.WriteStreamAsync(stream, Ended), Ended);
        await standby.EndStreamAsync(Ended);
    }

    private async Task SendCopyAsync(CopyConnection standby, CopyRequest request)
    {
        var (snapshot, askedMs) = ("", Parts.Time.NowMs());
        if ((FindUser(request) ?? await StandbyParts.TryAsync(async () => snapshot = await TakeForAsync(request)))
            is { } error)
        {
            await standby.WriteAsync(new CopyAnswer { Error = error }, Ended);
            return;
        }
        using var pin = Parts.Snapshots.Pin(snapshot);
        Bases = [snapshot, .. request.Volumes.Select(ParentOf).OfType<string>()];
        _abort = standby.Dispose;
        var positions = Names.ToDictionary(name => name, Parts.Positions.Committed);
        // The standby has a position only from a copy that it has recorded as its good one.
        if (request.Volumes.All(known =>
            known.Snapshots.Contains(snapshot) && known.Position == SnapshotPositions.EndOf(positions[known.Name])))
            Interlocked.Exchange(ref _sentMs, askedMs);
        await standby.WriteAsync(new CopyAnswer { Snapshot = snapshot, Positions = { positions } }, Ended);
        foreach (var volume in request.Volumes.Where(volume => !volume.Snapshots.Contains(snapshot)))
            await SendAsync(standby, request, volume, snapshot);
        (_abort, _sendProblem) = (null, null);
    }

    // The history goes on while no standby asks for snapshots.
    protected override Task RunAsync() => RepeatAsync(async () =>
    {
        var isDue = Parts.Time.NowMs() >= _takenMs + Math.Max(AloneMs, Order.EveryMs + RetryMs);
        var problem = await StandbyParts.TryAsync(async () =>
        {
            Parts.Volumes.Pool.CheckWritable();
            await (isDue || _taking.IsFaulted ? TakeAsync() : Task.CompletedTask);
            Parts.Volumes.Pool.CheckRoom();
        });
        Note(problem ?? _sendProblem);
        return RetryMs;
    });

    // The owner reports the failure, too, because another standby would not help.
    private async Task SendAsync(CopyConnection standby, CopyRequest request, KnownSnapshots volume, string snapshot)
    {
        var parent = ParentOf(volume);
        using var pin = Parts.Snapshots.Pin(parent ?? "");
        try
        {
            await Parts.Snapshots.SendAsync(
                volume.Name, snapshot, parent, SendFormats.For(request.ReadsHoles),
                stream => standby.WriteStreamAsync(stream, Ended), Ended);
        }
        catch (PoolToolException e)
        {
            var problem = _sendProblem = $"volume {volume.Name} cannot be sent: {e.Message}";
            if (request.ReadsFailures)
                await standby.FailStreamAsync(problem, Ended);
            throw;
        }
        await standby.EndStreamAsync(Ended);
    }

    private string? FindUser(CopyRequest request) => !request.Unused ? null
        : Names.SelectMany(name => VolumeUsers.Of(Parts.Engine, name))
            .Select(user => $"container {user.Id} still uses the volume").FirstOrDefault()
            ?? (Names.All(Parts.Engine.Served.AwaitEnd) ? null : "the volume is still served to replicas");

    private string? ParentOf(KnownSnapshots volume) =>
        volume.Snapshots.LastOrDefault(snapshot => Parts.Snapshots.Has(volume.Name, snapshot));

    // A copy of these files must not take the place of a newer one.
    private Task<string> TakeForAsync(CopyRequest request)
    {
        foreach (var volume in Order.Volumes)
            Settle(volume);
        IsBehind |= request.Volumes.Any(
            known => !SnapshotPositions.Includes(Parts.Positions.Read(known.Name), known.Position));
        return IsBehind ? throw new IOException("the owner's files are older than the standby's copy") : TakeAsync();
    }

    private Task<string> TakeAsync()
    {
        lock (_lock)
            return _taking = TakeAfterAsync(_taking);
    }

    private async Task<string> TakeAfterAsync(Task earlier)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        foreach (var volume in Order.Volumes)
            Settle(volume);
        var (positions, names) = (Parts.Positions, Names.ToList());
        if (_last is null)
            names.ForEach(positions.Forget);
        var last = _last ??= Parts.Snapshots.List(Names[0]).LastOrDefault(old => old.Kind.Length == 0)?.Name ?? "";
        _last = await new GroupSnapshot(Parts.Engine, Names) { Taking = () => names.ForEach(positions.Advance) }
            .TakeAsync(last, Ended);
        if (_last != last)
            names.ForEach(positions.Commit);
        _takenMs = Parts.Time.NowMs();
        return _last;
    }

    private void Settle(OrderedVolume volume)
    {
        Parts.Volumes.Settle(volume.Name, volume.Arrival);
        if (!Parts.Volumes.IsPooled(volume.Name))
            throw new IOException($"volume {volume.Name} moves into the pool at the next start of its services"
                + (Parts.Volumes.ObstacleOf(volume.Name) is { } obstacle ? $"; the last attempt failed: {obstacle}"
                    : ""));
        Parts.Volumes.Pool.Open();
        Parts.Volumes.Pool.CheckWritable();
    }
}
