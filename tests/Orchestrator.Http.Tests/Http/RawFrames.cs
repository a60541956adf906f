using System.Buffers.Binary;
using System.Text;
using Orchestrator.Http.Frames;
using Orchestrator.Http.Messages;

namespace Orchestrator.Tests.Http;

/// <summary>Writes and reads the frames of HTTP/2 as texts. Each character is one byte.</summary>
internal static class RawFrames
{
    public const string Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

    public static async Task<RawConnection> ConnectAsync(TestIngress node)
    {
        var client = await node.ConnectAsync();
        await client.WriteAsync(Preface + Frame(FrameType.Settings, FrameFlags.None, 0, ""));
        return client;
    }

    public static string Headers(
        int stream, string method, string path, bool isLast, params (string, string)[] others) => Frame(
        FrameType.Headers, FrameFlags.EndHeaders | (isLast ? FrameFlags.EndStream : 0), stream,
        Block([(":method", method), (":scheme", "http"), (":path", path), (":authority", "shop.example.com")])
            + Block(others));

    public static string Block(params (string, string)[] headers)
    {
        var writer = new ByteWriter();
        foreach (var (name, value) in headers)
            HpackWriter.Write(writer, Encoding.Latin1.GetBytes(name), Encoding.Latin1.GetBytes(value));
        return Encoding.Latin1.GetString(writer.Written.Span);
    }

    public static string Frame(FrameType type, FrameFlags flags, int stream, string payload)
    {
        var head = new byte[FrameHeader.Size];
        new FrameHeader(payload.Length, type, flags, stream).Write(head);
        return Encoding.Latin1.GetString(head) + payload;
    }

    /// <summary>Reads the next frame of a stream.</summary>
    public static async Task<(FrameType Type, FrameFlags Flags, string Payload)> ReadAsync(RawConnection client)
    {
        while (true)
        {
            var head = FrameHeader.Read(Encoding.Latin1.GetBytes(await client.ReadAsync(FrameHeader.Size)));
            var payload = await client.ReadAsync(head.Length);
            if (head.Stream > 0 || head.Type == FrameType.GoAway)
                return (head.Type, head.Flags, payload);
        }
    }

    /// <summary>Reads the error with which the connection ends.</summary>
    public static async Task<int> ReadErrorAsync(RawConnection client)
    {
        while (true)
            if (await ReadAsync(client) is { Type: FrameType.GoAway } end)
                return BinaryPrimitives.ReadInt32BigEndian(Encoding.Latin1.GetBytes(end.Payload).AsSpan(4));
    }
}
