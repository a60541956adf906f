using System.Buffers.Binary;

namespace Orchestrator.Http.Frames;

internal enum FrameType : byte
{
    Data, Headers, Priority, Reset, Settings, PushPromise, Ping, GoAway, WindowUpdate, Continuation,
}

internal enum Http2Error
{
    None = 0, Protocol = 1, Internal = 2, FlowControl = 3, StreamClosed = 5, FrameSize = 6, Refused = 7, Cancel = 8,
    Compression = 9, Calm = 11,
}

[Flags]
internal enum FrameFlags : byte
{
    None = 0, EndStream = 1, Ack = EndStream, EndHeaders = 4, Padded = 8, Priority = 0x20,
}

/// <summary>The header of nine bytes at the beginning of each HTTP/2 frame (RFC 9113).</summary>
internal readonly record struct FrameHeader(int Length, FrameType Type, FrameFlags Flags, int Stream)
{
    public const int Size = 9, LengthMax = 16 << 10;

    public static FrameHeader Read(ReadOnlySpan<byte> bytes) => new(
        (bytes[0] << 16) | (bytes[1] << 8) | bytes[2], (FrameType)bytes[3], (FrameFlags)bytes[4],
        BinaryPrimitives.ReadInt32BigEndian(bytes[5..]) & int.MaxValue);

    public void Write(Span<byte> bytes)
    {
        (bytes[0], bytes[1], bytes[2], bytes[3], bytes[4]) = ((byte)(Length >> 16), (byte)(Length >> 8), (byte)Length,
            (byte)Type, (byte)Flags);
        BinaryPrimitives.WriteInt32BigEndian(bytes[5..], Stream);
    }
}
