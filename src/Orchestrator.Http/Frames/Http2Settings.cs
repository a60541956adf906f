using System.Buffers.Binary;

namespace Orchestrator.Http.Frames;

/// <summary>The settings of the other side that concern this node (RFC 9113, 6.5).</summary>
internal sealed class Http2Settings
{
    public const int TableSize = 1, Push = 2, Streams = 3, Window = 4, FrameSize = 5, HeadSize = 6;
    public const int WindowFirst = 65_535;

    private const int Size = 6;
    private const byte EmptyTable = 0x20;

    private bool _owesTableSize;

    /// <summary>The number of bytes that a new stream may send before the other side allows more.</summary>
    public int StreamWindow { get; private set; } = WindowFirst;

    public static byte[] Encode(params ReadOnlySpan<(int Name, int Value)> settings)
    {
        var payload = new byte[settings.Length * Size];
        for (var i = 0; i < settings.Length; i++)
        {
            BinaryPrimitives.WriteInt16BigEndian(payload.AsSpan(i * Size), (short)settings[i].Name);
            BinaryPrimitives.WriteInt32BigEndian(payload.AsSpan((i * Size) + 2), settings[i].Value);
        }
        return payload;
    }

    public Http2Error Read(ReadOnlySpan<byte> payload)
    {
        for (; payload.Length > 0; payload = payload[Size..])
            switch (BinaryPrimitives.ReadInt16BigEndian(payload), BinaryPrimitives.ReadInt32BigEndian(payload[2..]))
            {
                case (Push, not (0 or 1)) or (FrameSize, < FrameHeader.LengthMax or >= 1 << 24):
                    return Http2Error.Protocol;
                case (Window, < 0):
                    return Http2Error.FlowControl;
                case (Window, var size):
                    StreamWindow = size;
                    break;
                case (TableSize, >= 0 and < HpackTable.SizeMax):
                    _owesTableSize = true;
                    break;
            }
        return Http2Error.None;
    }

    /// <summary>The next block of headers must confirm a smaller table, although this node never uses it.</summary>
    public ReadOnlySpan<byte> Confirm(ReadOnlySpan<byte> block)
    {
        if (!_owesTableSize)
            return block;
        _owesTableSize = false;
        return (byte[])[EmptyTable, .. block];
    }
}
