using System.Buffers;
using System.Buffers.Binary;
using System.Collections;

namespace Orchestrator.Control.Store.Peers;

/// <summary>
/// Consecutive log entries in the format for other servers. They are copied from the log and limited in size. Each has
/// term (8 bytes), flags (1), command id (4), length (4) and bytes. Integers are little-endian.
/// </summary>
internal sealed class EntryChunk : IReadOnlyList<WireEntry>, IDisposable
{
    /// <summary>
    /// The limits on the bytes and entries of a chunk. The first entry is always included, even if it is larger.
    /// </summary>
    public const int BytesMax = 1 << 20;
    public const int EntriesMax = 4096;

    private const int HeaderSize = 8 + 1 + 4 + 4;
    private const byte Configuration = 1;
    private const byte HasCommandId = 2;

    // The buffer is rented, because chunks are often large and short-lived. New buffers would cause full garbage
    // collections.
    private byte[] _bytes = [];
    private int _length;

    private EntryChunk()
    {
    }

    public static EntryChunk Empty { get; } = new();

    public int Count { get; private init; }

    public ReadOnlyMemory<byte> Bytes => _bytes.AsMemory(0, _length);

    /// <summary>
    /// True if this chunk has only the first of the requested entries, because all together were too many or too large.
    /// </summary>
    public bool IsPartial { get; private init; }

    public WireEntry this[int index] => Parse(Bytes, Count)[index];

    /// <summary>Copies as many of the first entries as fit into the limits, but at least one.</summary>
    /// <param name="wanted">The number of entries that the follower lacks.</param>
    public static EntryChunk Of(IEnumerable<WireEntry> entries, long wanted)
    {
        var (fitting, size) = Fitting(entries);
        var chunk = new EntryChunk
        {
            Count = fitting.Count, IsPartial = fitting.Count < wanted, _bytes = ArrayPool<byte>.Shared.Rent(size),
        };
        fitting.ForEach(chunk.Add);
        return chunk;
    }

    /// <summary>Gives back the rented buffer. Its bytes must not be used any more.</summary>
    public void Dispose()
    {
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _length) = ([], 0);
    }

    public static WireEntry[] Parse(ReadOnlyMemory<byte> bytes, int count)
    {
        var fields = new FieldReader(bytes);
        var entries = new WireEntry[count];
        for (var i = 0; i < count; i++)
            entries[i] = ParseEntry(ref fields);
        return entries;
    }

    public IEnumerator<WireEntry> GetEnumerator() => Parse(Bytes, Count).AsEnumerable().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static WireEntry ParseEntry(ref FieldReader fields)
    {
        var (term, flags, commandId) = (fields.Int64(), fields.Byte(), fields.Int32());
        return new()
        {
            Term = term,
            IsConfiguration = (flags & Configuration) != 0,
            CommandId = (flags & HasCommandId) != 0 ? commandId : null,
            Payload = fields.Bytes(fields.Int32()),
        };
    }

    private static (List<WireEntry> Entries, int Size) Fitting(IEnumerable<WireEntry> entries)
    {
        var (fitting, size) = (new List<WireEntry>(), 0);
        foreach (var entry in entries)
        {
            fitting.Add(entry);
            size += HeaderSize + entry.Payload.Length;
            if (size >= BytesMax)
                break;
        }
        return (fitting, size);
    }

    private void Add(WireEntry entry)
    {
        var payload = entry.Payload.Span;
        var target = _bytes.AsSpan(_length);
        BinaryPrimitives.WriteInt64LittleEndian(target, entry.Term);
        target[8] = (byte)((entry.IsConfiguration ? Configuration : 0) | (entry.CommandId is null ? 0 : HasCommandId));
        BinaryPrimitives.WriteInt32LittleEndian(target[9..], entry.CommandId ?? 0);
        BinaryPrimitives.WriteInt32LittleEndian(target[13..], payload.Length);
        payload.CopyTo(target[HeaderSize..]);
        _length += HeaderSize + payload.Length;
    }
}
