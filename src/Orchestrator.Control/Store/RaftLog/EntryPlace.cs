using System.Buffers.Binary;
using System.IO.Hashing;

namespace Orchestrator.Control.Store.RaftLog;

/// <summary>
/// Describes a log entry on disk. Its metadata has term, length and offset in the data pages (8 bytes each), and flags
/// and command id (4 each). A CRC-32 of the payload and of these fields follows. The header before the payload repeats
/// the metadata, and adds a magic number (4) and the index (8). Integers are little-endian.
/// </summary>
internal sealed record EntryPlace(long Index, long Term, long Length, long Offset, bool IsConfiguration, uint Checksum)
{
    public const int MetadataSize = 64, HeaderSize = 48;
    private const int HashedSize = 32, MagicAt = 36, IndexAt = 40, ConfigurationFlag = 2;

    public long End => Offset + Length;

    private static ReadOnlySpan<byte> Magic => "ORCE"u8;

    public static EntryPlace Parse(long index, ReadOnlySpan<byte> metadata) => new EntryPlace(
        index,
        Term: BinaryPrimitives.ReadInt64LittleEndian(metadata),
        Length: BinaryPrimitives.ReadInt64LittleEndian(metadata[8..]),
        Offset: BinaryPrimitives.ReadInt64LittleEndian(metadata[16..]),
        IsConfiguration: (metadata[24] & ConfigurationFlag) != 0,
        Checksum: BinaryPrimitives.ReadUInt32LittleEndian(metadata[HashedSize..]));

    /// <summary>Parses the bytes after this entry. Returns null if they are not the header of the next one.</summary>
    public EntryPlace? ParseNext(ReadOnlySpan<byte> header)
    {
        var next = Parse(BinaryPrimitives.ReadInt64LittleEndian(header[IndexAt..]), header);
        var follows = next.Index == Index + 1 && next.Offset == End + HeaderSize;
        return follows && header[MagicAt..].StartsWith(Magic) ? next : null;
    }

    public uint ChecksumOf(ReadOnlySpan<byte> payload)
    {
        Span<byte> metadata = stackalloc byte[MetadataSize];
        WriteMetadata(metadata);
        var crc = new Crc32();
        crc.Append(payload);
        crc.Append(metadata[..HashedSize]);
        return crc.GetCurrentHashAsUInt32();
    }

    public void WriteMetadata(Span<byte> output)
    {
        BinaryPrimitives.WriteInt64LittleEndian(output, Term);
        BinaryPrimitives.WriteInt64LittleEndian(output[8..], Length);
        BinaryPrimitives.WriteInt64LittleEndian(output[16..], Offset);
        // No release gives its entries a command id.
        BinaryPrimitives.WriteInt64LittleEndian(output[24..], IsConfiguration ? ConfigurationFlag : 0);
        BinaryPrimitives.WriteUInt32LittleEndian(output[HashedSize..], Checksum);
    }

    /// <summary>Writes the header and the payload.</summary>
    public void WriteRecord(Span<byte> output, ReadOnlySpan<byte> payload)
    {
        WriteMetadata(output);
        Magic.CopyTo(output[MagicAt..]);
        BinaryPrimitives.WriteInt64LittleEndian(output[IndexAt..], Index);
        payload.CopyTo(output[HeaderSize..]);
    }
}
