using System.Collections.Immutable;
using System.Text.Json;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>Records the last good copy of each volume. A single file has all of them, so that the volumes of a group
/// advance together.</summary>
public sealed class CopyLedger(string path)
{
    private readonly Lock _lock = new();
    private volatile ImmutableDictionary<string, GoodCopy> _copies = Load(path);
    private bool _isShuttingDown;

    public GoodCopy? Find(string volume) => _copies.GetValueOrDefault(volume);

    /// <exception cref="IOException">A volume was promoted, so the others must stay at its moment.</exception>
    public void Commit(IReadOnlyDictionary<string, GoodCopy> group)
    {
        lock (_lock)
        {
            if (group.Any(next => Find(next.Key) is { IsPromoted: true } known && known.Epoch == next.Value.Epoch))
                throw new IOException("this node has become the owner");
            Save(_copies.SetItems(group));
        }
    }

    /// <summary>Records a copy unless the node has one of this epoch, which would be newer.</summary>
    public void CommitFirst(string volume, GoodCopy copy)
    {
        lock (_lock)
            if (Find(volume) is not { } known || known.Epoch != copy.Epoch)
                Save(_copies.SetItem(volume, copy));
    }

    /// <summary>Ends the epoch, and returns its last good snapshot, or null if there is none.</summary>
    public string? BeginPromotion(string volume, ulong epoch)
    {
        lock (_lock)
        {
            if (Find(volume) is not { Snapshot.Length: > 0 } copy || copy.Epoch != epoch)
                return null;
            Save(_copies.SetItem(volume, copy with { IsPromoted = true }));
            return copy.Snapshot;
        }
    }

    /// <summary>Makes the copy an ordinary snapshot, because the node has the volume itself now.</summary>
    public void EndPromotion(string volume)
    {
        lock (_lock)
            if (Find(volume) is { Snapshot.Length: > 0 } copy)
                Save(_copies.SetItem(volume, copy with { Snapshot = "", IsPromoted = true }));
    }

    public void Forget(string volume)
    {
        lock (_lock)
            if (_copies.ContainsKey(volume))
                Save(_copies.Remove(volume));
    }

    /// <summary>Marks all copies, also those that still arrive, as the last ones before a shutdown.</summary>
    public void NoteShutdown()
    {
        lock (_lock)
        {
            _isShuttingDown = true;
            if (!_copies.IsEmpty)
                Save(_copies);
        }
    }

    private void Save(ImmutableDictionary<string, GoodCopy> copies)
    {
        if (_isShuttingDown)
            copies = copies.ToImmutableDictionary(c => c.Key, c => c.Value with { IsBeforeShutdown = true });
        AtomicFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(copies, LedgerJson.Default.Copies));
        _copies = copies;
    }

    // Without the file, the node has no good copy until the next transfer. Its snapshots stay.
    private static ImmutableDictionary<string, GoodCopy> Load(string path)
    {
        try
        {
            return File.Exists(path) ? JsonSerializer.Deserialize(File.ReadAllBytes(path), LedgerJson.Default.Copies)
                ?? []
                : [];
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            return [];
        }
    }
}
