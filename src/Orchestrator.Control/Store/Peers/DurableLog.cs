using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Orchestrator.Control.Store.RaftLog;
using Orchestrator.Linux;

namespace Orchestrator.Control.Store.Peers;

/// <summary>
/// Presents <see cref="EntryLog"/> and <see cref="VoteFile"/> to DotNext's Raft. Its interface has an internal member,
/// so this class must derive from DotNext's own log. That log stays empty, and nobody may use its methods.
/// </summary>
internal sealed class DurableLog : WriteAheadLog, IPersistentState
{
    private readonly VoteFile _vote;
    private readonly Func<IRaftLogEntry, long, CancellationToken, Task> _install;

    /// <param name="install">Saves a snapshot with this index, and replaces the state.</param>
    public DurableLog(LogParts parts, Func<IRaftLogEntry, long, CancellationToken, Task> install)
        : base(EmptyLogIn(parts.Directory), IStateMachine.CreateNoOp()) =>
        (_vote, _install, Log) = (new VoteFile(parts.Directory), install, new EntryLog(parts));

    public EntryLog Log { get; }

    long IPersistentState.Term => _vote.Term;

    long IAuditTrail.LastEntryIndex => Log.Last;

    long IAuditTrail.LastCommittedEntryIndex => Log.Committed;

    public override Task InitializeAsync(CancellationToken token = default) =>
        Log.WaitForApplyAsync(Log.Committed, token).AsTask();

    bool IPersistentState.IsVotedFor(in ClusterMemberId id) => _vote.VotedFor is not { } chosen || chosen == id;

    async ValueTask<long> IPersistentState.IncrementTermAsync(ClusterMemberId member, CancellationToken token)
    {
        await SaveVoteAsync(_vote.Term + 1, member, token);
        return _vote.Term;
    }

    ValueTask IPersistentState.UpdateTermAsync(long term, bool resetLastVote, CancellationToken token) =>
        SaveVoteAsync(term, resetLastVote ? null : _vote.VotedFor, token);

    ValueTask IPersistentState.UpdateVotedForAsync(ClusterMemberId member, CancellationToken token) =>
        SaveVoteAsync(_vote.Term, member, token);

    ValueTask IAuditTrail.WaitForApplyAsync(CancellationToken token) => Log.WaitForApplyAsync(Log.Applied + 1, token);

    ValueTask IAuditTrail.WaitForApplyAsync(long index, CancellationToken token) => Log.WaitForApplyAsync(index, token);

    ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token) => Log.CommitAsync(endIndex, token);

    async ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token) =>
        Log.Propose(await CopyAsync(entry, token), token)
        ?? throw new DotNext.Net.Cluster.Consensus.Raft.NotLeaderException();

    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        var copies = new List<LoggedEntry>();
        while (await entries.MoveNextAsync())
            copies.Add(await CopyAsync(entries.Current, token));
        await Log.AcceptAsync(startIndex, copies).WaitAsync(token);
    }

    /// <summary>DotNext calls this only with a snapshot.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        TEntry entry, long startIndex, CancellationToken token) =>
        await Log.InstallAsync(startIndex, entry.Term, () => _install(entry, startIndex, token));

    /// <summary>Gives the reader the term of one entry, a part of the entries, or the snapshot with the first one.
    /// </summary>
    async ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token)
    {
        if (startIndex > endIndex)
            return await reader.ReadAsync<WireEntry, EntryChunk>(EntryChunk.Empty, null, token);
        if (reader.LogEntryMetadataOnly)
            return await reader.ReadAsync<WireEntry, WireEntry[]>(
                [new WireEntry { Term = Log.TermAt(startIndex), Payload = default }], null, token);
        using var chunk = ReadChunk(startIndex, endIndex - startIndex + 1);
        if (chunk is not null)
            return await reader.ReadAsync<WireEntry, EntryChunk>(chunk, null, token);
        var snapshot = Log.Snapshot!;
        return await reader.ReadAsync<ISnapshot, ISnapshot[]>([snapshot], snapshot.Index, token);
    }

    protected override async ValueTask DisposeAsyncCore()
    {
        await Log.DisposeAsync();
        await base.DisposeAsyncCore();
    }

    // Its checkpoint is emptied, because damage to that file must not stop a start.
    private static Options EmptyLogIn(string directory)
    {
        var location = Path.Combine(directory, "unused");
        DurableFile.MakeDirectory(location);
        File.WriteAllBytes(Path.Combine(location, "checkpoint"), []);
        return new Options { Location = location, MemoryManagement = MemoryManagementStrategy.PrivateMemory };
    }

    private static async ValueTask<LoggedEntry> CopyAsync<TEntry>(TEntry entry, CancellationToken token)
        where TEntry : IRaftLogEntry =>
        new LoggedEntry(entry.Term, entry.IsConfiguration, await entry.ToByteArrayAsync(token: token))
        {
            Context = entry is BinaryLogEntry proposed ? proposed.Context : null,
        };

    private async ValueTask SaveVoteAsync(long term, ClusterMemberId? votedFor, CancellationToken token) =>
        await Task.Run(() => _vote.Save(term, votedFor), token);

    private EntryChunk? ReadChunk(long first, long wanted)
    {
        if (Log.Range(first, (int)Math.Min(wanted, EntryChunk.EntriesMax)) is not { } entries)
            return null;
        using var files = Log.OpenFiles();
        try
        {
            return EntryChunk.Of(entries.Select(entry => new WireEntry
            {
                Term = entry.Term, IsConfiguration = entry.IsConfiguration, Payload = entry.Read(files),
            }), wanted);
        }
        catch (Exception error) when (error is IOException or DamagedDataException)
        {
            // A new snapshot may have deleted the pages meanwhile. Otherwise the next start of the log judges them.
            if (first <= Log.Snapshot?.Index)
                return null;
            Log.Fail(error);
            throw;
        }
    }
}
