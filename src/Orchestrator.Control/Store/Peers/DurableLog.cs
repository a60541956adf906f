using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Orchestrator.Control.Store.Members;

namespace Orchestrator.Control.Store.Peers;

/// <summary>
/// The Raft log. It corrects two faults of DotNext's log. DotNext confirms entries to the leader before they are on the
/// disk. If entries arrive a second time, it also deletes the later ones, although Raft allows this only if terms
/// conflict (5.3). RaftCluster uses the log through an interface, so only the affected methods are implemented again.
/// </summary>
internal sealed class DurableLog : WriteAheadLog, IAuditTrail<IRaftLogEntry>
{
    private readonly IStateMachine _machine;
    private readonly LogWitness? _witness;

    /// <summary>
    /// Opens the log. <paramref name="witness"/> is a file that records which entries this server has on disk.
    /// </summary>
    public DurableLog(Options options, IStateMachine machine, LogWitness? witness = null)
        : base(options, machine) => (_machine, _witness) = (machine, witness);

    /// <summary>The error after which the log can write nothing any more, or null if the log works.</summary>
    public Exception? Failure => WaitForApplyAsync(0, CancellationToken.None).AsTask().Exception?.InnerException;

    /// <summary>The term and index of the last entry.</summary>
    public async ValueTask<(long Term, long Index)> LastEntryAsync(CancellationToken token)
    {
        var last = LastEntryIndex;
        return (await TermAtAsync(last, token).ConfigureAwait(false), last);
    }

    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        var sent = entries.RemainingCount;
        if (startIndex > LastEntryIndex || !skipCommitted)
            await AppendAsync(entries, startIndex, skipCommitted, token).ConfigureAwait(false);
        else
            await AppendNewAsync(entries, startIndex, token).ConfigureAwait(false);
        if (sent > 0)
            await FlushAllAsync(token).ConfigureAwait(false);
    }

    /// <summary>Appends a snapshot from the leader.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, long startIndex, CancellationToken token)
    {
        await AppendAsync(entry, startIndex, token).ConfigureAwait(false);
        if (entry.IsSnapshot)
            _witness?.Acknowledge(startIndex);
    }

    async ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token)
    {
        var committed = await CommitAsync(endIndex, token).ConfigureAwait(false);
        _witness?.Acknowledge(endIndex);
        return committed;
    }

    /// <summary>
    /// Appends an entry that this server proposes as the leader. If the log already has an entry of a later term,
    /// another server leads now, and the entry is refused.
    /// </summary>
    async ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token)
    {
        if (await TermAtAsync(LastEntryIndex, token).ConfigureAwait(false) > entry.Term)
            throw new DotNext.Net.Cluster.Consensus.Raft.NotLeaderException();
        return await AppendAsync(entry, token).ConfigureAwait(false);
    }

    /// <summary>
    /// Sends a copy of the entries to a follower. Without the copy, DotNext would lock the log until a slow follower
    /// has received them. All other work would then wait, because old entries cannot be deleted meanwhile. Snapshots
    /// are files and need no lock.
    /// </summary>
    async ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token)
    {
        if (reader.LogEntryMetadataOnly || startIndex > endIndex)
            return await ReadAsync(reader, startIndex, endIndex, token).ConfigureAwait(false);
        while (true)
        {
            if (_machine.Snapshot is { } snapshot && snapshot.Index >= startIndex)
                return await reader.ReadAsync<ISnapshot, ISnapshot[]>([snapshot], snapshot.Index, token).ConfigureAwait(false);
            using var chunk = await CopyAsync(startIndex, endIndex, token).ConfigureAwait(false);
            if (chunk is not null)
                return await reader.ReadAsync<WireEntry, EntryChunk>(chunk, null, token).ConfigureAwait(false);
        }
    }

    /// <summary>Copies entries. Returns null if a snapshot has replaced them meanwhile.</summary>
    private async ValueTask<EntryChunk?> CopyAsync(long startIndex, long endIndex, CancellationToken token)
    {
        using var entries = await ReadAsync(startIndex, endIndex, token).ConfigureAwait(false);
        return entries[0].IsSnapshot ? null : EntryChunk.Of(entries);
    }

    private async ValueTask AppendNewAsync<TEntry>(ILogEntryProducer<TEntry> entries, long index, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        while (await entries.MoveNextAsync().ConfigureAwait(false))
        {
            // Read Current for every entry, even if the log already has the entry. RaftCluster checks the term of an
            // entry only when this property is read.
            var term = entries.Current.Term;
            if (!await HoldsAsync(index, term, token).ConfigureAwait(false))
            {
                await BeginReplacingAsync(index, token).ConfigureAwait(false);
                await AppendAsync(new FromCurrent<TEntry>(entries), index, skipCommitted: true, token).ConfigureAwait(false);
                return;
            }
            index++;
        }
    }

    private async ValueTask FlushAllAsync(CancellationToken token)
    {
        var last = LastEntryIndex;
        await FlushAsync(token).ConfigureAwait(false);
        _witness?.Acknowledge(last);
    }

    /// <summary>
    /// Records in the witness file that entries of the log are about to be replaced. After a crash in between, the log
    /// may have a mixture of old and new entries. The next start removes them, which is safe because the new ones were
    /// not acknowledged.
    /// </summary>
    private async ValueTask BeginReplacingAsync(long index, CancellationToken token)
    {
        if (_witness is null || index > LastEntryIndex)
            return;
        await FlushAsync(token).ConfigureAwait(false);
        _witness.BeginReplacing(index - 1);
    }

    private async ValueTask<bool> HoldsAsync(long index, long term, CancellationToken token)
    {
        if (index <= LastCommittedEntryIndex)
            return true;
        return index <= LastEntryIndex && await TermAtAsync(index, token).ConfigureAwait(false) == term;
    }

    private async ValueTask<long> TermAtAsync(long index, CancellationToken token)
    {
        if (index == 0)
            return 0;
        using var reader = await ReadAsync(index, index, token).ConfigureAwait(false);
        return reader[0].Term;
    }

    /// <summary>
    /// Returns the remaining <paramref name="entries"/>, beginning with the current one. The log calls MoveNextAsync
    /// before it reads, so without this class it would skip the current entry.
    /// </summary>
    private sealed class FromCurrent<TEntry>(ILogEntryProducer<TEntry> entries) : ILogEntryProducer<TEntry>
        where TEntry : IRaftLogEntry
    {
        private bool _moved;

        public TEntry Current => entries.Current;

        public long RemainingCount => entries.RemainingCount + (_moved ? 0 : 1);

        public ValueTask<bool> MoveNextAsync()
        {
            if (_moved)
                return entries.MoveNextAsync();
            _moved = true;
            return new(true);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
