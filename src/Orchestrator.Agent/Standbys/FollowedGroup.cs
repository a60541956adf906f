using Orchestrator.Agent.Images;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Standbys;
using Orchestrator.Units;

namespace Orchestrator.Agent.Standbys;

/// <summary>Keeps this node ready to take over a group of volumes. It asks the owner for each copy, so no other node
/// can send it one.</summary>
internal sealed class FollowedGroup(StandbyParts parts, StandbyOrder order, Action changed) : GroupWorker(parts, order)
{
    private const long WastedMsMax = 600_000, PullMs = 30_000, SaveMs = 60_000;
    private const long StuckMs = 300_000;
    private const int FailuresMost = 3, PositionMost = 1000;
    private static readonly Backoff Retries = new Backoff(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(5));

    private readonly CopyRoom _room = new(parts.Volumes);
    private CopyConnection? _owner;
    private volatile Received? _received;
    private IReadOnlyList<ImagePull> _pulled = [];
    private string? _pullProblem;
    private int _failures, _rejected;
    private long _bytes, _goodMs = parts.Time.NowMs();
    private bool _isStuck;

    private HistoryLink History => LazyInitializer.EnsureInitialized(ref field, () => new(Parts, ConnectAsync));

    /// <summary>The room that old snapshots must make for the next copy.</summary>
    public long WantedBytes => _room.WantedBytes;

    /// <summary>Adds what only this process knows to the report on a volume.</summary>
    public void Describe(PooledVolume volume)
    {
        (volume.Problem, volume.IsStuck) = (Problem ?? _pullProblem ?? "", _isStuck && Order.Owner is not null);
        (volume.HasImages, volume.ReceivedBytes) = (Order.Images.All(_pulled.Contains), Interlocked.Read(ref _bytes));
        volume.LacksHistory = History.IsFetching;
        if (_received is { } last && last.Snapshot == volume.Snapshot)
            (volume.FreshMs, volume.Handover) = (CopyTime.FreshMs(last.Asked, Parts.Now()), last.Handover);
    }

    protected override async Task RunAsync()
    {
        using var link = new LeaseLink(Parts, ConnectAsync);
        await Task.WhenAll(
            RepeatAsync(PullAsync), RepeatAsync(TryCopyAsync), RepeatAsync(() => link.StepAsync(Order, Ended)),
            RepeatAsync(() => History.StepAsync(Order, _received?.Snapshot, Ended)));
        _owner?.Dispose();
    }

    private async Task<long> PullAsync()
    {
        var images = Order.Images;
        _pullProblem = await StandbyParts.TryAsync(async () =>
        {
            foreach (var image in images)
                await Parts.Pull(image, Ended);
            _pulled = images;
        });
        changed();
        return PullMs;
    }

    private async Task<long> TryCopyAsync()
    {
        var (bytes, beganMs) = (_bytes, Parts.Time.NowMs());
        var problem = await StandbyParts.TryAsync(() => CopyAsync(Order));
        _failures = problem is null ? 0 : _failures + 1;
        _goodMs = _failures < FailuresMost || Order.Owner is null ? Parts.Time.NowMs() : _goodMs;
        _isStuck = Parts.Time.NowMs() - _goodMs > StuckMs;
        // The owner gets its order at about the same time, and closes connections that are idle for long.
        Note(_failures < FailuresMost && bytes == _bytes ? null : problem);
        changed();
        if (problem is null)
            return Order.EveryMs;
        Interlocked.Exchange(ref _owner, null)?.Dispose();
        // A large copy that fails again and again must not keep the owner's disk busy.
        var wastedMs = bytes == _bytes ? 0 : (Parts.Time.NowMs() - beganMs) * Math.Min(_failures, 10);
        return Retries.MsAfter(_failures) + Math.Min(wastedMs, WastedMsMax);
    }

    private async Task CopyAsync(StandbyOrder order)
    {
        Parts.Volumes.Pool.Open();
        Parts.Volumes.Pool.CheckWritable();
        var request = new CopyRequest
        {
            Unused = order.Handover > 0, Volumes = { order.Volumes.Select(Known) },
            ReadsFailures = true, ReadsHoles = SendFormats.ReadsHoles,
        };
        var owner = _owner ??= await ConnectAsync(order, Ended);
        var asked = Parts.Now();
        await owner.WriteAsync(request, Ended);
        var answer = await owner.ReadAsync(CopyAnswer.Parser, Ended);
        if (answer.Error.Length > 0)
            throw CopyConnection.Refusal(answer);
        using var pin = Parts.Snapshots.Pin(answer.Snapshot);
        foreach (var volume in request.Volumes.Where(volume => !volume.Snapshots.Contains(answer.Snapshot)))
            await ReceiveAsync(owner, volume.Name, answer.Snapshot);
        Commit(order, answer, asked.ClusterMs);
        _room.Forget();
        (_received, _rejected) = (new(answer.Snapshot, asked, order.Handover), 0);
    }

    private async Task<CopyConnection> ConnectAsync(StandbyOrder order, CancellationToken stop)
    {
        using var limit = new TimeLimit(TimeSpan.FromMilliseconds(PullMs), Parts.Time, stop);
        var peer = order.Owner ?? throw new IOException("the owner is not connected, or its image port is closed");
        return await limit.RunAsync("connecting to the owner", async token => await CopyConnection.ConnectAsync(
            await PeerConnection.OpenTunnelAsync(peer, token), Parts.Identity(), order.PeerId, token));
    }

    // If btrfs rejects the changes repeatedly, only a whole copy helps. It arrives beside the last good one.
    private KnownSnapshots Known(OrderedVolume volume) => new()
    {
        Name = volume.Name, Epoch = volume.Epoch,
        Position = Parts.Volumes.Copies.Find(volume.Name) is { Position: { } position } good
            && good.Epoch == volume.Epoch && Parts.Snapshots.Has(volume.Name, good.Snapshot) ? position : "",
        Snapshots =
        {
            _rejected % (FailuresMost + 1) == FailuresMost ? []
            : _owner is not null && _received is { } last ? [last.Snapshot]
            : Parts.Snapshots.List(volume.Name).Select(snapshot => snapshot.Name),
        },
    };

    private async Task ReceiveAsync(CopyConnection owner, string volume, string snapshot)
    {
        var stream = owner.ReadStreamAsync(count => Interlocked.Add(ref _bytes, count), Ended);
        var (bytes, roomBytes) = (_bytes, Parts.Volumes.Pool.FreeBytes - Parts.Volumes.Pool.ReserveBytes);
        try
        {
            if (Parts.Snapshots.Has(volume, snapshot))
                await stream.CountAsync(Ended);
            else
                await Parts.Snapshots.ReceiveAsync(volume, snapshot, stream, Ended);
        }
        catch (PoolToolException)
        {
            _rejected++;
            throw;
        }
        catch (PoolFullException)
        {
            await _room.MeasureAsync(Math.Max(_bytes - bytes, roomBytes), stream);
            throw;
        }
    }

    // The time of an unchanged copy is saved only now and then, so that an idle volume causes nearly no writes.
    private void Commit(StandbyOrder order, CopyAnswer answer, long freshMs)
    {
        var snapshot = answer.Snapshot;
        if (!Names.All(name => Parts.Snapshots.Has(name, snapshot)))
            throw new IOException($"snapshot {snapshot} was deleted meanwhile");
        var copies = order.Volumes.ToDictionary(
            v => v.Name, v => new GoodCopy(v.Epoch, snapshot, freshMs, Position: PositionOf(answer, v.Name)));
        foreach (var (name, next) in copies)
            KeepEarlierEpoch(name, next, answer.Positions.GetValueOrDefault(name, ""));
        if (copies.Any(next => Parts.Volumes.Copies.Find(next.Key) is not { } saved
            || saved with { FreshMs = freshMs } != next.Value || Math.Abs(freshMs - saved.FreshMs) > SaveMs))
            Parts.Volumes.Copies.Commit(copies);
    }

    private static string? PositionOf(CopyAnswer answer, string volume) =>
        answer.Positions.GetValueOrDefault(volume) is { Length: <= PositionMost } position
            ? SnapshotPositions.EndOf(position) : null;

    // A user may have chosen older files than this copy, which is then the only one with the later writes.
    private void KeepEarlierEpoch(string name, GoodCopy next, string ownerPosition)
    {
        if (Parts.Volumes.Copies.Find(name) is { Position: { } position } old && old.Epoch != next.Epoch
            && Parts.Snapshots.Has(name, old.Snapshot) && !SnapshotPositions.Includes(ownerPosition, position))
            Parts.Volumes.SetAsideSnapshot(name, old.Snapshot, "a standby's copy with writes that the owner lacks");
    }

    private sealed record Received(string Snapshot, AnswerTime Asked, ulong Handover);
}
