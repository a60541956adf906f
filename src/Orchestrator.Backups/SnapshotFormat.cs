using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;
using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Backups;

/// <summary>
/// The format of a snapshot file. It begins with magic (8 bytes), format level (4), Raft index (8) and term (8), and
/// CRC-32 of these (4). Sections of length (4), CRC-32 (4) and bytes follow, and one of length 0 at the end. Their
/// bytes are a zlib stream of a protobuf <see cref="StateSnapshot"/>. Integers are little-endian.
/// </summary>
public static class SnapshotFormat
{
    private const int HeaderSize = 8 + 4 + 8 + 8 + 4;

    private static ReadOnlySpan<byte> Magic => "ORCSNAP\n"u8;

    public static void Write(Stream output, ClusterState state, long index, long term)
    {
        output.Write(Header(state.FormatLevel, index, term));
        using var sections = new SectionWriter(output);
        using var compressed = new ZLibStream(sections, CompressionLevel.Fastest);
        state.ToSnapshot().WriteTo(compressed);
    }

    /// <exception cref="InvalidDataException">The file is not a complete snapshot.</exception>
    /// <exception cref="NotSupportedException">The snapshot is complete, but has another format.</exception>
    public static (ClusterState State, long Index, long Term) Read(Stream input)
    {
        var (index, term) = ReadHeader(input);
        using var sections = new SectionReader(input);
        using var compressed = new ZLibStream(sections, CompressionMode.Decompress);
        var snapshot = ParseState(compressed);
        sections.RequireEnd();
        return (ClusterState.FromSnapshot(snapshot), index, term);
    }

    private static StateSnapshot ParseState(Stream bytes)
    {
        try
        {
            return StateSnapshot.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"snapshot: {e.Message}", e);
        }
    }

    private static byte[] Header(int level, long index, long term)
    {
        var header = new byte[HeaderSize];
        Magic.CopyTo(header);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(8), level);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(12), index);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(20), term);
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(28), Crc32.HashToUInt32(header.AsSpan(0, 28)));
        return header;
    }

    private static (long Index, long Term) ReadHeader(Stream input)
    {
        Span<byte> header = stackalloc byte[HeaderSize];
        if (input.ReadAtLeast(header, HeaderSize, throwOnEndOfStream: false) < HeaderSize || !header.StartsWith(Magic))
            throw new InvalidDataException("not a snapshot: the file does not begin with its magic");
        if (BinaryPrimitives.ReadUInt32LittleEndian(header[28..]) != Crc32.HashToUInt32(header[..28]))
            throw new InvalidDataException("snapshot: the header's checksum is wrong");
        var level = BinaryPrimitives.ReadInt32LittleEndian(header[8..]);
        if (level is < FormatLevel.First or > FormatLevel.Newest)
            throw new NotSupportedException(
                $"the snapshot has format level {level}, and this release of orcd knows levels up to "
                + $"{FormatLevel.Newest}; install the release of the other servers");
        return (BinaryPrimitives.ReadInt64LittleEndian(header[12..]), BinaryPrimitives.ReadInt64LittleEndian(header[20..]));
    }
}
