using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Store.RaftLog;

namespace Orchestrator.Control.Store;

/// <summary>
/// The checks that the store makes every second: whether there is a leader, whether the disk has room, and whether the
/// log works.
/// </summary>
public sealed partial class ReplicatedStore
{
    private static readonly TimeSpan s_lookPeriod = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The other members that did not answer this server's last request. A follower sends requests only if it has no
    /// leader, so usually only the leader's list is complete.
    /// </summary>
    public IReadOnlyList<UnreachableMember> Unreachable => _node?.Unreachable ?? [];

    /// <inheritdoc cref="Peers.RaftGroup.Late"/>
    public IReadOnlyList<string> Late => _node?.Late ?? [];

    private async Task CheckRegularlyAsync()
    {
        var (leaderless, wasFull) = (new LeaderlessLog(_log, TimeProvider.System), false);
        var stalls = new StallWatch();
        while (await NextTickAsync(s_lookPeriod).ConfigureAwait(false))
        {
            leaderless.Check(LeaderRaftAddress, Members.Count, Unreachable, State.Cluster);
            LogRoom(wasFull, wasFull = _room.IsFull);
            if (wasFull && IsLeader && _node is { } node)
                await HandOverAsync(node).ConfigureAwait(false);
            if (_node is { } own && stalls.Check(own.LogRequests))
                await StepDownAsync(own).ConfigureAwait(false);
            ReopenIfBroken();
        }
    }

    private void LogRoom(bool wasFull, bool isFull)
    {
        if (isFull && !wasFull)
            _log.LogError(
                "{Reason}; until there is room, this server answers reads but accepts no changes", _room.Reason);
        else if (wasFull && !isFull)
            _log.LogInformation("there is room on the disk again: this server accepts changes");
    }

    private async Task HandOverAsync(RaftNode node)
    {
        try
        {
            if (await node.HandOverAsync(_closing.Token).ConfigureAwait(false))
                _log.LogWarning("this server gives up its leadership, because its disk is full and another server has room");
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            _log.LogDebug("no other server can become the leader instead: {Reason}", e.Message);
        }
    }

    // DotNext's heartbeats can end while a member is removed, although the server stays the leader. It then
    // refuses votes because its log is longer, so a group of two would never elect another leader.
    private async Task StepDownAsync(RaftNode node)
    {
        _log.LogWarning("this server gives up its leadership, because it has stopped sending heartbeats");
        try
        {
            await node.StepDownAsync(_closing.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            _log.LogDebug("this server could not give up its leadership: {Reason}", e.Message);
        }
    }

    private void ReopenIfBroken()
    {
        if (_node is not { Failure: { } failure })
            return;
        lock (_rejoinLock)
            if (_rejoining.IsCompleted && !_closing.IsCancellationRequested)
                _rejoining = Task.Run(() => ReopenAsync(failure));
    }

    /// <summary>
    /// Closes the log and opens it again after a disk error, because it accepts no writes after one.
    /// </summary>
    private async Task ReopenAsync(Exception failure)
    {
        _log.LogError(
            "this server could not write to its log and now tries to open it again: {Reason}",
            failure.GetBaseException().Message);
        try
        {
            if (Interlocked.Exchange(ref _node, null) is { } broken)
                await broken.DisposeAsync().ConfigureAwait(false);
            DamagedDataException? damage = null;
            await RepeatAsync("open the log again", async c => damage = await TryStartAsync(bootstrap: false, c).ConfigureAwait(false)).ConfigureAwait(false);
            if (damage is not null)
                await RejoinAsync(StepsAfter(damage)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_closing.IsCancellationRequested)
        {
            // The server is closing, so the log is not opened again.
        }
        catch (Exception e)
        {
            _log.LogCritical(e, "this server stops, because it cannot open its log again");
            _completion.TrySetException(e);
        }
    }

    /// <summary>
    /// Opens the log and joins the Raft group. Returns the reason why the data on disk cannot be used, or null if all
    /// works.
    /// </summary>
    private async Task<DamagedDataException?> TryStartAsync(bool bootstrap, CancellationToken cancellation)
    {
        try
        {
            _node = await StartNodeAsync(bootstrap, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (DamagedDataException e)
        {
            return e;
        }
    }

    private async Task StartOrRejoinAsync(bool bootstrap, CancellationToken cancellation)
    {
        var members = Path.Combine(_options.Directory, "members");
        var damage = _options.IsMember && !File.Exists(members)
            ? new DamagedDataException(members, "it is missing")
            : await TryStartAsync(bootstrap, cancellation).ConfigureAwait(false);
        if (damage is null)
            return;
        var steps = StepsAfter(damage);
        _rejoining = Task.Run(() => RejoinAsync(steps), CancellationToken.None);
    }

    /// <summary>Returns the steps by which this server gets its data from the others.</summary>
    /// <exception cref="InvalidDataException">No other server has the data.</exception>
    private RejoinSteps StepsAfter(DamagedDataException damage)
    {
        if (_options.Rejoin is not { } steps || steps.HasOthers?.Invoke() == false)
            throw new InvalidDataException(
                $"{damage.Message}. This server does not start, because no other server has a copy of the data. "
                + "Restore the whole data directory from a backup, or move it away to begin a new cluster",
                damage);
        _log.LogCritical(
            "{Damage}. This server does not use the damaged data. When the other servers have a leader, it moves the "
            + "data away and joins the cluster again",
            damage.Message);
        return steps;
    }
}
