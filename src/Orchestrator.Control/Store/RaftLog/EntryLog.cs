using Orchestrator.Control.Store.Members;

namespace Orchestrator.Control.Store.RaftLog;

/// <summary>
/// The entries of the Raft log after the snapshot. An entry can be sent as soon as it is appended, so that the leader
/// and its followers flush at the same time. It is acknowledged or committed only after its flush.
/// </summary>
internal sealed partial class EntryLog : IAsyncDisposable
{
    private readonly Lock _lock = new Lock();
    private readonly LogParts _parts;
    private readonly List<LoggedEntry> _entries;
    private readonly StepQueue _applying;
    private TaskCompletionSource _progress = NewSignal();
    private volatile Exception? _failure;
    private volatile bool _isClosed;
    private long _last, _committed, _applied;

    public EntryLog(LogParts parts)
    {
        (_parts, _writer) = (parts, new LogWriter(parts.Directory));
        (_writing, _applying) = (new StepQueue(Fail), new StepQueue(Fail));
        (_applied, _last) = (Snapshot?.Index ?? 0, parts.Witness.Record.LastIndex);
        _entries = [.. _writer.Open(_applied, _last)
            .Select(place => new LoggedEntry(place.Term, place.IsConfiguration, null) { Place = place })];
        _checkpointTimer = parts.Time.CreateTimer(
            _ => QueueCheckpoint(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _committed = _applied;
        lock (_lock)
            Commit(Math.Max(_applied, _writer.Committed));
    }

    /// <summary>The error after which the log must be opened again, or null if it works.</summary>
    public Exception? Failure => _failure;

    public SnapshotFile? Snapshot => _parts.Snapshots.Newest;

    public long Last => Volatile.Read(ref _last);

    public long Committed => Volatile.Read(ref _committed);

    public long Applied => Volatile.Read(ref _applied);

    private long First => _last - _entries.Count + 1;

    /// <summary>Returns the term of an entry, or that of the snapshot that has replaced it.</summary>
    public long TermAt(long index)
    {
        using var held = Enter();
        return index >= First ? At(index).Term : Snapshot?.Term ?? 0;
    }

    public (long Term, long Index) LastEntry()
    {
        using var held = Enter();
        return (TermAt(_last), _last);
    }

    /// <summary>Returns entries, or null if a snapshot covers the first one.</summary>
    public List<LoggedEntry>? Range(long first, int count)
    {
        using var held = Enter();
        return first <= Snapshot?.Index ? null : _entries.GetRange((int)(first - First), count);
    }

    /// <summary>Opens the files for reading the payloads of applied entries.</summary>
    public LogFiles OpenFiles() => new LogFiles(_parts.Directory);

    /// <summary>Appends an entry of this leader, and returns its index. Null means that the log has a later term.
    /// </summary>
    public long? Propose(LoggedEntry entry, CancellationToken leadership)
    {
        using var held = Enter();
        leadership.ThrowIfCancellationRequested();
        if (TermAt(_last) > entry.Term)
            return null;
        Add([entry]);
        return _last;
    }

    /// <summary>Stores the entries of a leader. Present ones are dropped only if their terms conflict (Raft 5.3).
    /// </summary>
    /// <returns>A task that ends when all of them are on the disk.</returns>
    public Task AcceptAsync(long first, List<LoggedEntry> entries)
    {
        using var held = Enter();
        ArgumentOutOfRangeException.ThrowIfGreaterThan(first, _last + 1);
        var known = 0;
        while (known < entries.Count && Holds(first + known, entries[known].Term))
            known++;
        if (known < entries.Count)
        {
            DropFrom(first + known);
            Add(entries[known..]);
        }
        // Even the answer to a heartbeat acknowledges the entries before it.
        var acknowledged = first + entries.Count - 1;
        return acknowledged >= First ? At(acknowledged).Flushed : Task.CompletedTask;
    }

    /// <summary>Commits the entries up to this one after their flush, and returns how many were new.</summary>
    public async ValueTask<long> CommitAsync(long index, CancellationToken token)
    {
        if (Uncommitted(index) is not { } entry)
            return 0;
        await entry.Flushed.WaitAsync(token);
        using (Enter())
            return Uncommitted(index) == entry ? Commit(index) : 0;
    }

    /// <summary>Replaces the entries up to this one by a snapshot. No entry may arrive meanwhile.</summary>
    /// <param name="install">Saves the snapshot, and replaces the state.</param>
    public async Task InstallAsync(long index, long term, Func<Task> install)
    {
        using (Enter())
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(index, _committed);
            if (!Holds(index, term))
                DropFrom(index);
        }
        await Task.WhenAll(_writing.Last, _applying.Last);
        await install();
        using (Enter())
        {
            if (index > _last)
                SkipTo(index);
            _committed = index;
            PlanCheckpoint();
        }
        Announce(index);
        await _writing.Last;
    }

    public async ValueTask WaitForApplyAsync(long index, CancellationToken token)
    {
        while (ProgressTowards(index) is { } progress)
            await progress.WaitAsync(token);
    }

    /// <summary>Refuses all further work, so that the store opens and checks the files again.</summary>
    public void Fail(Exception error)
    {
        _failure ??= error;
        Announce(Applied);
    }

    private static TaskCompletionSource NewSignal() =>
        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    private Lock.Scope Enter()
    {
        var held = _lock.EnterScope();
        if (!_isClosed && _failure is null)
            return held;
        held.Dispose();
        ObjectDisposedException.ThrowIf(_isClosed, this);
        throw _failure is InvalidDataException ? new InvalidDataException(_failure.Message, _failure)
            : new IOException(_failure!.Message, _failure);
    }

    private LoggedEntry At(long index) => _entries[checked((int)(index - First))];

    private bool Holds(long index, long term) => index <= _committed || (index <= _last && At(index).Term == term);

    private LoggedEntry? Uncommitted(long index)
    {
        using var held = Enter();
        return index > _committed ? At(index) : null;
    }

    private Task? ProgressTowards(long index)
    {
        using var held = Enter();
        return index > _applied ? _progress.Task : null;
    }

    private long Commit(long index)
    {
        var entries = _entries.GetRange((int)(_committed + 1 - First), (int)(index - _committed));
        _committed = index;
        _applying.Add(() => ApplyAsync(entries));
        PlanCheckpoint();
        return entries.Count;
    }

    private async Task ApplyAsync(List<LoggedEntry> entries)
    {
        using var files = OpenFiles();
        foreach (var entry in entries.TakeWhile(_ => !_isClosed))
        {
            if (entry.Read(files) is { Length: > 0 } payload)
                await _parts.Apply(this, entry, payload);
            entry.ReleaseMemory();
            Announce(entry.Place!.Index);
        }
    }

    private void Announce(long applied)
    {
        lock (_lock)
        {
            _applied = Math.Max(_applied, applied);
            _progress.SetResult();
            _progress = NewSignal();
        }
    }
}
