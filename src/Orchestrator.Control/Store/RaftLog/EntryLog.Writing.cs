using Orchestrator.Linux;

namespace Orchestrator.Control.Store.RaftLog;

/// <summary>Changes the list of entries, and queues the same change of the files. The lock is never held while the disk
/// works, so a stalled disk stops no reader.</summary>
internal sealed partial class EntryLog
{
    internal static readonly TimeSpan CheckpointDelay = TimeSpan.FromMilliseconds(500);

    private readonly LogWriter _writer;
    private readonly StepQueue _writing;
    private readonly ITimer _checkpointTimer;
    private bool _isCheckpointPlanned;
    private long _compacted;

    /// <summary>Writes a checkpoint now, so that a start applies all entries that are committed so far.</summary>
    public Task CheckpointAsync()
    {
        QueueCheckpoint();
        return _writing.Last;
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            QueueCheckpoint();
            _isClosed = true;
        }
        Announce(Applied);
        await Task.WhenAll(_writing.Last, _applying.Last).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _checkpointTimer.DisposeAsync();
        _writer.Dispose();
    }

    private void Add(List<LoggedEntry> entries)
    {
        var flushed = _writing.Add(() =>
        {
            var last = _writer.Append(entries);
            _parts.Witness.Acknowledge(last);
        });
        entries.ForEach(entry => entry.Flushed = flushed);
        _entries.AddRange(entries);
        _last += entries.Count;
        PlanCheckpoint();
    }

    private void DropFrom(long index)
    {
        if (index > _last)
            return;
        _entries.RemoveRange((int)(index - First), (int)(_last - index + 1));
        _last = index - 1;
        _writing.Add(() =>
        {
            _parts.Witness.BeginReplacing(index - 1);
            _writer.EndAt(index - 1);
        });
    }

    private void SkipTo(long snapshotIndex)
    {
        _entries.Clear();
        _last = snapshotIndex;
        _writing.Add(() =>
        {
            _writer.EndAt(snapshotIndex);
            _parts.Witness.Acknowledge(snapshotIndex);
        });
    }

    private void PlanCheckpoint()
    {
        if (!_isCheckpointPlanned)
            _isCheckpointPlanned = _checkpointTimer.Change(CheckpointDelay, Timeout.InfiniteTimeSpan);
    }

    private void QueueCheckpoint()
    {
        lock (_lock)
        {
            if (_isClosed)
                return;
            var (committed, covered) = (_committed, Math.Min(_applied, Snapshot?.Index ?? 0));
            if (covered == Snapshot?.Index && covered >= First)
                _entries.RemoveRange(0, (int)(covered - First + 1));
            _isCheckpointPlanned = false;
            _writing.Add(() => TryCheckpoint(committed, covered));
        }
    }

    private void TryCheckpoint(long committed, long covered)
    {
        try
        {
            _writer.Checkpoint(committed);
            if (covered <= _compacted)
                return;
            _writer.Compact(covered);
            _parts.Snapshots.DeleteBefore(covered);
            _compacted = covered;
        }
        catch (IOException error) when (error is LinuxException { Errno: Errno.ENOSPC } or { HResult: Errno.ENOSPC })
        {
            // The entries are safe without a checkpoint, and a server with a full disk must still vote.
        }
    }
}
