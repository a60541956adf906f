using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Frames;

/// <summary>Reads a request in the form of HTTP/1.1, for a replica that speaks HTTP/2.</summary>
internal sealed class BackendRequest
{
    private readonly Framing _framing;
    private ChunkReader _chunks;
    private long _taken;

    /// <param name="bytes">The whole head as this node wrote it, and perhaps a part of the body.</param>
    public BackendRequest(byte[] bytes)
    {
        HeadParser.ParseRequest(Head, bytes, 0, bytes.Length);
        _framing = Framing.OfRequest(Head) ?? default;
    }

    public MessageHead Head { get; } = new MessageHead();

    public bool IsGrpc => Head.IsGrpc;

    public bool IsDone => _framing.Kind == BodyKind.Chunked ? _chunks.IsDone : _taken >= _framing.Length;

    public void WriteHeaders(ByteWriter block, bool isTls)
    {
        HpackWriter.Write(block, ":method"u8, Head.Method);
        HpackWriter.Write(block, ":scheme"u8, isTls ? "https"u8 : "http"u8);
        HpackWriter.Write(block, ":authority"u8, Head.Value(HeaderKind.Host));
        HpackWriter.Write(block, ":path"u8, Head.Text);
        HpackWriter.Write(block, "te"u8, "trailers"u8);
        foreach (ref readonly var line in Head.Lines)
            if (line.Kind is not (HeaderKind.Host or HeaderKind.TransferEncoding))
                HpackWriter.Write(block, Head.Name(line), Head.Value(line));
    }

    /// <summary>Writes the content of the next bytes of the body.</summary>
    public void WriteContent(ByteWriter writer, ReadOnlySpan<byte> data)
    {
        _taken += data.Length;
        if (_framing.Kind != BodyKind.Chunked)
            writer.Write(data);
        while (_framing.Kind == BodyKind.Chunked && !data.IsEmpty && !_chunks.IsDone && !_chunks.IsBad)
        {
            data = data[_chunks.Read(data, out var content)..];
            writer.Write(content);
        }
    }
}
