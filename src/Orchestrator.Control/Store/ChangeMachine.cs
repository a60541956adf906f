using System.Buffers;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Store.RaftLog;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Store;

/// <summary>
/// Applies the committed entries of the Raft log to the state in order, and publishes each new state. Snapshots are
/// written in the background. This is safe, because a state object never changes.
/// </summary>
internal sealed class ChangeMachine(StoreOptions options, SnapshotDirectory snapshots, MemberFile members, NodeSurroundings around)
    : IAsyncDisposable
{
    private readonly ILogger _log = options.Loggers.CreateLogger<ChangeMachine>();
    private readonly CancellationTokenSource _closing = new();
    private volatile Applied _applied = new(ClusterState.Empty, 0, 0);
    private Task _snapshotting = Task.CompletedTask;
    private int _entriesSinceSnapshot;
    private long _bytesSinceSnapshot;
    private bool _hasRaisedLevel;

    /// <summary>
    /// Restores the state from the newest snapshot. This must finish before the log is opened, because the log replays
    /// only the entries after the snapshot.
    /// </summary>
    public async Task RestoreAsync()
    {
        if (snapshots.Newest is not { } newest)
            return;
        var (state, index, term) = await Task.Run(() => SnapshotDirectory.Read(newest)).ConfigureAwait(false);
        _applied = new(state, index, term);
        around.Feed.Reset(state);
    }

    /// <summary>
    /// Applies an entry of the log. An exception here stops the server, and also every other server that applies the
    /// same entry. So an invalid change must be refused without an exception.
    /// </summary>
    public async Task ApplyAsync(EntryLog log, LoggedEntry entry, byte[] payload)
    {
        var index = entry.Place!.Index;
        try
        {
            if (entry.IsConfiguration)
                await members.SaveAsync(payload, index).ConfigureAwait(false);
            else
                await ApplyChangesAsync(log, entry, index, payload).ConfigureAwait(false);
            _applied = _applied with { Index = index, Term = entry.Term };
            SnapshotWhenDue(payload.Length);
        }
        // Disk errors are not caught here, because they do not stop the server. The log reports them, and the server
        // opens the log again.
        catch (Exception e) when (e is not IOException)
        {
            _log.LogCritical(e,
                "this server stops, because it cannot apply entry {Index} (term {Term}) of the cluster's log; please "
                + "report this as a bug",
                index, entry.Term);
            around.Failed(e);
            throw;
        }
    }

    /// <summary>Writes a snapshot that covers everything applied so far.</summary>
    public Task TakeSnapshotAsync(CancellationToken token)
    {
        var (state, index, term) = _applied;
        return index == 0 ? Task.CompletedTask : Task.Run(() => snapshots.WriteAsync(state, index, term, token), token);
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _snapshotting.ConfigureAwait(false);
        _closing.Dispose();
    }

    /// <summary>Saves a snapshot of the leader, and continues with its state.</summary>
    public async Task InstallAsync(IRaftLogEntry entry, long index, CancellationToken token)
    {
        var state = await snapshots.InstallAsync(entry, index, token).ConfigureAwait(false);
        _applied = new(state, index, entry.Term);
        (_entriesSinceSnapshot, _bytesSinceSnapshot) = (0, 0);
        around.Feed.Reset(state);
        _log.LogInformation("received a snapshot up to entry {Index}", index);
    }

    private async Task ApplyChangesAsync(EntryLog log, LoggedEntry entry, long index, byte[] payload)
    {
        var changes = ChangeEntry.Parse(new ReadOnlySequence<byte>(payload)).Changes;
        var (state, revision) = (_applied.State, (ulong)index);
        var results = new ChangeResult[changes.Count];
        for (var i = 0; i < results.Length; i++)
        {
            (state, results[i]) = state.Apply(changes[i], revision, (ulong)entry.Term);
            around.Laws.Check(state);
        }
        // Servers replace their keys and certificates by this record, so a restart must not find an earlier one.
        if (!ReferenceEquals(state.Cluster, _applied.State.Cluster))
            await log.CheckpointAsync().ConfigureAwait(false);
        // A snapshot ends the need for the rules of the earlier levels. No server can return to its old release now.
        _hasRaisedLevel |= state.FormatLevel == FormatLevel.Newest && _applied.State.FormatLevel < FormatLevel.Newest;
        _applied = new(state, index, entry.Term);
        around.Feed.Publish(new(revision, state, changes, Resync: false));
        around.Digests.Check(changes);
        for (var i = 0; i < results.Length; i++)
            around.Time.Follow(changes[i], results[i], state.Cluster);
        // If this server proposed the entry, the waiting callers get their results.
        if (entry.Context is ProposalBatch batch)
            batch.Results = results;
    }

    private void SnapshotWhenDue(long bytes)
    {
        _entriesSinceSnapshot++;
        _bytesSinceSnapshot += bytes;
        var isDue = _hasRaisedLevel || _entriesSinceSnapshot >= options.SnapshotEntries
            || _bytesSinceSnapshot >= options.SnapshotBytes;
        if (!isDue || !_snapshotting.IsCompleted)
            return;
        (_entriesSinceSnapshot, _bytesSinceSnapshot, _hasRaisedLevel) = (0, 0, false);
        var applied = _applied;
        _snapshotting = Task.Run(() => SnapshotAsync(applied));
    }

    private async Task SnapshotAsync(Applied applied)
    {
        try
        {
            await snapshots.WriteAsync(applied.State, applied.Index, applied.Term, _closing.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The server is closing. The snapshot is not needed, because the log still has its entries.
        }
        catch (IOException e)
        {
            _log.LogError("no snapshot up to entry {Index} ({Reason}): the log grows until the next one", applied.Index, e.Message);
        }
        catch (Exception e)
        {
            _log.LogError(e, "snapshot up to entry {Index} failed: the log grows until the next one", applied.Index);
        }
    }

    private sealed record Applied(ClusterState State, long Index, long Term);
}
