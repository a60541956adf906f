using System.Buffers.Binary;
using System.IO.Hashing;

namespace Orchestrator.Control.Store.Members;

/// <summary>
/// The format of a record of <see cref="LogWitness"/>. It has magic (4 bytes), format version (4), sequence (8), last
/// entry (8), and whether later entries are being replaced (1). Then follow length (4) and bytes of the vote file and
/// of the member file, and CRC-32 of everything (4). Integers are little-endian.
/// </summary>
internal sealed record WitnessRecord(long Sequence, long LastIndex, bool IsReplacing, byte[] Vote, byte[] Members)
{
    /// <summary>
    /// The largest size of a record, which is one memory page. If the process is killed while it writes, a page is
    /// written completely or not at all.
    /// </summary>
    public const int SizeMax = 4096;

    private const int Version = 1;
    private const int HeaderSize = 4 + 4 + 8 + 8 + 1;

    private static ReadOnlySpan<byte> Magic => "ORCW"u8;

    public static WitnessRecord Empty { get; } = new(0, 0, false, [], []);

    public int WriteTo(Span<byte> output)
    {
        Magic.CopyTo(output);
        BinaryPrimitives.WriteInt32LittleEndian(output[4..], Version);
        BinaryPrimitives.WriteInt64LittleEndian(output[8..], Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(output[16..], LastIndex);
        output[24] = IsReplacing ? (byte)1 : (byte)0;
        var at = WriteField(output, WriteField(output, HeaderSize, Vote), Members);
        BinaryPrimitives.WriteUInt32LittleEndian(output[at..], Crc32.HashToUInt32(output[..at]));
        return at + 4;
    }

    /// <summary>Parses a record, or returns null if it is incomplete.</summary>
    public static WitnessRecord? Parse(ReadOnlySpan<byte> input)
    {
        if (input.Length < HeaderSize || !input.StartsWith(Magic) || BinaryPrimitives.ReadInt32LittleEndian(input[4..]) != Version)
            return null;
        var at = HeaderSize;
        if (ReadField(input, ref at) is not { } vote || ReadField(input, ref at) is not { } members
            || at + 4 > input.Length)
            return null;
        if (BinaryPrimitives.ReadUInt32LittleEndian(input[at..]) != Crc32.HashToUInt32(input[..at]))
            return null;
        return new(BinaryPrimitives.ReadInt64LittleEndian(input[8..]), BinaryPrimitives.ReadInt64LittleEndian(input[16..]), input[24] != 0, vote, members);
    }

    private static int WriteField(Span<byte> output, int at, byte[] bytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(output[at..], bytes.Length);
        bytes.CopyTo(output[(at + 4)..]);
        return at + 4 + bytes.Length;
    }

    private static byte[]? ReadField(ReadOnlySpan<byte> input, ref int at)
    {
        if (at + 4 > input.Length)
            return null;
        var length = BinaryPrimitives.ReadInt32LittleEndian(input[at..]);
        if (length < 0 || length > input.Length - at - 4)
            return null;
        var bytes = input.Slice(at + 4, length).ToArray();
        at += 4 + length;
        return bytes;
    }
}
