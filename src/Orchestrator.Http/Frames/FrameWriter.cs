using System.Buffers.Binary;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Frames;

/// <summary>Writes frames into a buffer.</summary>
internal static class FrameWriter
{
    public static void WriteFrame(
        this ByteWriter writer, FrameType type, FrameFlags flags, int stream, ReadOnlySpan<byte> payload)
    {
        new FrameHeader(payload.Length, type, flags, stream).Write(writer.Reserve(FrameHeader.Size));
        writer.Write(payload);
    }

    public static void WriteFrame(this ByteWriter writer, FrameType type, int stream, params ReadOnlySpan<int> numbers)
    {
        new FrameHeader(numbers.Length * 4, type, FrameFlags.None, stream).Write(writer.Reserve(FrameHeader.Size));
        foreach (var number in numbers)
            BinaryPrimitives.WriteInt32BigEndian(writer.Reserve(4), number);
    }

    public static void WriteHeaderFrames(this ByteWriter writer, int stream, ReadOnlySpan<byte> block, bool isLast)
    {
        var (type, flags) = (FrameType.Headers, isLast ? FrameFlags.EndStream : FrameFlags.None);
        for (; block.Length > FrameHeader.LengthMax; block = block[FrameHeader.LengthMax..])
        {
            writer.WriteFrame(type, flags, stream, block[..FrameHeader.LengthMax]);
            (type, flags) = (FrameType.Continuation, FrameFlags.None);
        }
        writer.WriteFrame(type, flags | FrameFlags.EndHeaders, stream, block);
    }
}
