using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Store;

/// <summary>
/// The payload of a Raft entry: format level (1 byte), batch id (16), count (4), then each change as length (4) and
/// protobuf bytes. Integers are little-endian. A server that does not support the level stops, because it would compute
/// a different state.
/// </summary>
internal sealed record ChangeEntry(Guid BatchId, IReadOnlyList<Change> Changes, int Level = FormatLevel.First)
{
    private const int HeaderSize = 1 + 16 + 4;

    /// <summary>The size of one change in an entry, with its length field.</summary>
    public static int SizeOf(Change change) => 4 + change.CalculateSize();

    /// <summary>
    /// Returns the format level for a log entry with these changes, which says what the entry may contain. It is the
    /// cluster's present level. If one of the changes raises the level, the entry already has the new one.
    /// </summary>
    public static int LevelOf(ClusterState state, IEnumerable<Change> changes) =>
        Math.Max(state.FormatLevel, changes.SelectMany(c => c.Operations).Max(o => o.RaiseFormatLevel?.Level) ?? 0);

    public byte[] ToBytes()
    {
        var bytes = new byte[HeaderSize + Changes.Sum(SizeOf)];
        bytes[0] = (byte)Level;
        BatchId.TryWriteBytes(bytes.AsSpan(1));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(17), Changes.Count);
        var at = HeaderSize;
        foreach (var change in Changes)
        {
            var size = change.CalculateSize();
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(at), size);
            change.WriteTo(bytes.AsSpan(at + 4, size));
            at += 4 + size;
        }
        return bytes;
    }

    /// <exception cref="InvalidDataException">A newer release wrote the entry, or it is damaged.</exception>
    public static ChangeEntry Parse(ReadOnlySequence<byte> payload)
    {
        if (payload.Length < HeaderSize)
            throw new InvalidDataException($"a log entry has {payload.Length} bytes; expected {HeaderSize} at least");
        var level = payload.FirstSpan[0];
        if (level is < FormatLevel.First or > FormatLevel.Newest)
            throw new InvalidDataException(
                $"the log has format level {level}, and this release of orcd knows levels up to {FormatLevel.Newest}; "
                + "install the release of the other servers");
        Span<byte> header = stackalloc byte[HeaderSize];
        payload.Slice(0, HeaderSize).CopyTo(header);
        var changes = new Change[BinaryPrimitives.ReadInt32LittleEndian(header[17..])];
        var rest = payload.Slice(HeaderSize);
        for (var i = 0; i < changes.Length; i++)
            changes[i] = ReadChange(ref rest);
        return new(new Guid(header.Slice(1, 16)), changes, level);
    }

    private static Change ReadChange(ref ReadOnlySequence<byte> rest)
    {
        Span<byte> length = stackalloc byte[4];
        rest.Slice(0, 4).CopyTo(length);
        var size = BinaryPrimitives.ReadInt32LittleEndian(length);
        var change = Change.Parser.ParseFrom(rest.Slice(4, size));
        rest = rest.Slice(4 + size);
        return change;
    }
}
