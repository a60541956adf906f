using System.Buffers;

namespace Orchestrator.Control.Store.RaftLog;

/// <summary>Changes the files of the log in an order that a crash may interrupt at any point. Only one call may run at
/// a time.</summary>
internal sealed class LogWriter(string directory) : IDisposable
{
    private readonly LogFiles _files = new LogFiles(directory);
    private readonly List<EntryPlace> _places = [];
    private (long Committed, long Last) _checkpoint;
    private long _last;

    /// <summary>The last entry that the files call committed. Later ones may be committed, too.</summary>
    public long Committed => _checkpoint.Committed;

    private long End => _places.Count > 0 ? _places[^1].End : 0;

    /// <summary>Opens checked files, and returns the entries after the snapshot.</summary>
    /// <param name="covered">The last entry of the snapshot.</param>
    public IReadOnlyList<EntryPlace> Open(long covered, long last)
    {
        _files.CreateMissing();
        (_checkpoint, _last) = (_files.ReadCheckpoint()!.Value, last);
        for (var index = covered + 1; index <= _checkpoint.Last; index++)
            _places.Add(_files.ReadPlace(index));
        _places.AddRange(_files.ReadTail(_checkpoint.Last).Where(p => p.Index > covered && p.Index <= last));
        EraseRest();
        return [.. _places];
    }

    /// <summary>Appends entries with one flush, and returns the index of the last one.</summary>
    public long Append(IReadOnlyList<LoggedEntry> entries)
    {
        var isFirst = _places.Count == 0;
        var size = entries.Sum(entry => EntryPlace.HeaderSize + entry.Payload!.Length);
        var (start, records) = (End, ArrayPool<byte>.Shared.Rent(size));
        foreach (var entry in entries)
            Add(entry, records.AsSpan((int)(End - start)));
        _files.Data.Write(start, records.AsSpan(0, size));
        ArrayPool<byte>.Shared.Return(records);
        // A start finds the tail only after an entry with metadata.
        if (isFirst)
            Checkpoint(Committed);
        return _last;
    }

    /// <summary>Writes the metadata of the tail, and then the checkpoint. It may be repeated after a failure.</summary>
    public void Checkpoint(long committed)
    {
        var checkpoint = (Committed: Math.Min(committed, _last), Last: _last);
        if (checkpoint == _checkpoint)
            return;
        var count = (int)Math.Clamp(_last - _checkpoint.Last, 0, _places.Count);
        var metadata = new byte[count * EntryPlace.MetadataSize];
        for (var i = 0; i < count; i++)
            _places[^(count - i)].WriteMetadata(metadata.AsSpan(i * EntryPlace.MetadataSize));
        _files.Metadata.Write((_last - count + 1) * EntryPlace.MetadataSize, metadata);
        _files.WriteCheckpoint(checkpoint.Committed, checkpoint.Last);
        _checkpoint = checkpoint;
    }

    /// <summary>Lets the log end with this entry. If the log does not reach it, a snapshot must cover it.</summary>
    public void EndAt(long last)
    {
        _places.RemoveAll(place => place.Index > last || last > _last);
        _last = last;
        Checkpoint(Committed);
        EraseRest();
    }

    /// <summary>Deletes the pages that a snapshot covers. The checkpoint's last entry stays, as it leads to the tail.
    /// </summary>
    public void Compact(long covered)
    {
        _places.RemoveAll(place => place.Index <= covered && place.Index < _checkpoint.Last);
        if (_places is not [var first, ..] || first.Index > _checkpoint.Last)
            return;
        _files.Data.DeleteBefore(first.Offset);
        _files.Metadata.DeleteBefore(first.Index * EntryPlace.MetadataSize);
    }

    public void Dispose() => _files.Dispose();

    private void Add(LoggedEntry entry, Span<byte> record)
    {
        var payload = entry.Payload!;
        var place = new EntryPlace(
            ++_last, entry.Term, payload.Length, End + EntryPlace.HeaderSize, entry.IsConfiguration, Checksum: 0);
        entry.Place = place with { Checksum = place.ChecksumOf(payload) };
        entry.Place.WriteRecord(record, payload);
        _places.Add(entry.Place);
    }

    // Otherwise a later start could take the remains of dropped entries for the tail.
    private void EraseRest()
    {
        if (_places.Count == 0)
            _files.Metadata.EraseFrom(0);
        _files.Data.EraseFrom(End);
    }
}
