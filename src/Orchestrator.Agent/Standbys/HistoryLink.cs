using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Model;

namespace Orchestrator.Agent.Standbys;

/// <summary>Fetches the snapshots from before a standby's first copy, so that the history outlives the nodes that have
/// made it. It has a connection of its own, because it must not delay the next copy.</summary>
internal sealed class HistoryLink(
    StandbyParts parts, Func<StandbyOrder, CancellationToken, Task<CopyConnection>> connect)
{
    private const long WaitMs = 200, RetryMs = 1000, PauseMs = 600_000;
    private const int MaxFailures = 3;

    private readonly Dictionary<string, string> _reached = [];
    private volatile bool _isFetching = true;
    private bool _isComplete;
    private int _failures;

    /// <summary>False when the history is here, and also while it cannot be fetched, so that no move waits for ever.
    /// </summary>
    public bool IsFetching => _isFetching;

    /// <param name="order">The order of the standby.</param>
    /// <param name="copy">The snapshot of its last good copy, or null if it has none yet.</param>
    /// <param name="stop">Ends the transfer.</param>
    /// <returns>The time until the next step.</returns>
    public async Task<long> StepAsync(StandbyOrder order, string? copy, CancellationToken stop)
    {
        if (copy is null || _isComplete)
            return _isComplete ? PauseMs : WaitMs;
        var problem = await StandbyParts.TryAsync(() => FetchAsync(order, copy, stop));
        _isComplete = problem is null;
        _isFetching &= !_isComplete && ++_failures < MaxFailures;
        if (!_isComplete && _failures == MaxFailures)
            parts.Logger.LogWarning("the older snapshots of a standby were not fetched: {Reason}", problem);
        return _isFetching ? RetryMs : PauseMs;
    }

    private async Task FetchAsync(StandbyOrder order, string copy, CancellationToken stop)
    {
        using var owner = await connect(order, stop);
        foreach (var volume in order.Volumes.Select(volume => volume.Name))
            while (await AskAsync(owner, order, volume, _reached.GetValueOrDefault(volume, copy), stop) is { } next)
            {
                await ReceiveAsync(owner, volume, next, stop);
                (_reached[volume], _failures) = (next, 0);
            }
    }

    // An owner of release 0.7.0 sees only the offer of a lease, and its empty answer ends the history.
    private async Task<string?> AskAsync(
        CopyConnection owner, StandbyOrder order, string volume, string before, CancellationToken stop)
    {
        var request = new CopyRequest
        {
            Older = new OlderSnapshot { Volume = volume, Before = before }, Lease = new LeaseOffer(),
            ReadsHoles = SendFormats.ReadsHoles,
            Volumes = { order.Volumes.Select(each => new KnownSnapshots { Name = each.Name, Epoch = each.Epoch }) },
        };
        request.Volumes.First(each => each.Name == volume).Snapshots
            .Add(parts.Snapshots.List(volume).Select(snapshot => snapshot.Name));
        await owner.WriteAsync(request, stop);
        var answer = await owner.ReadAsync(CopyAnswer.Parser, stop);
        return answer.Error.Length > 0 ? throw CopyConnection.Refusal(answer)
            : answer.Snapshot.Length > 0 ? answer.Snapshot : null;
    }

    private async Task ReceiveAsync(CopyConnection owner, string volume, string snapshot, CancellationToken stop)
    {
        // The cleaning would delete other snapshots for this one.
        if (parts.Volumes.Pool.IsTight)
            throw new IOException("the pool is too full");
        try
        {
            await parts.Snapshots.ReceiveAsync(volume, snapshot, owner.ReadStreamAsync(_ => { }, stop), stop);
        }
        catch (IOException e) when (_failures == MaxFailures - 1 && e is not PoolFullException)
        {
            // A snapshot that cannot be sent must not keep the older ones away.
            parts.Logger.LogWarning("snapshot {Name} of {Volume} is skipped: {Reason}", snapshot, volume, e.Message);
            (_reached[volume], _failures) = (snapshot, -1);
            throw;
        }
    }
}
