using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Frames;

/// <summary>
/// Writes the headers of HTTP/2 responses in the format of HPACK. It does not compress them, because this is fastest,
/// and every client can read them.
/// </summary>
internal static class HpackWriter
{
    private const byte Status = 8, Status200 = 0x88, NewName = 0;

    public static void WriteStatus(ByteWriter writer, int status)
    {
        if (status == 200)
            writer.Write([Status200]);
        else
            writer.Write([Status, 3, (byte)('0' + (status / 100)), (byte)('0' + (status / 10 % 10)),
                (byte)('0' + (status % 10))]);
    }

    public static void Write(ByteWriter writer, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        writer.Write([NewName]);
        WriteLength(writer, name.Length);
        var lower = writer.Reserve(name.Length);
        System.Text.Ascii.ToLower(name, lower, out _);
        WriteLength(writer, value.Length);
        writer.Write(value);
    }

    // Writes a number in the format of HPACK, in which the first byte has seven bits for it.
    private static void WriteLength(ByteWriter writer, int length)
    {
        if (length < 127)
        {
            writer.Write([(byte)length]);
            return;
        }
        writer.Write([127]);
        for (length -= 127; length >= 128; length >>= 7)
            writer.Write([(byte)(length | 128)]);
        writer.Write([(byte)length]);
    }
}
