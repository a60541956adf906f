using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Http1;

/// <summary>
/// Converts the body of a replica's response for the client. The client may need another way to mark the end of the
/// body, such as chunks instead of closing the connection.
/// </summary>
internal struct AnswerBody(Framing from, Framing to)
{
    private readonly bool _removesChunks = from.Kind == BodyKind.Chunked && to.Kind != BodyKind.Chunked;
    private readonly bool _addsChunks = from.Kind == BodyKind.UntilClose && to.Kind == BodyKind.Chunked;
    private BodyMeter _meter = new(from);
    private ChunkReader _chunks;

    public readonly bool IsDone => _removesChunks ? _chunks.IsDone : _meter.IsDone;

    public readonly bool IsBad => _removesChunks ? _chunks.IsBad : _meter.IsBad;

    /// <summary>True if the client can get the body in the form in which the replica sends it.</summary>
    public readonly bool IsPlain => !_removesChunks && !_addsChunks;

    public readonly int Wanted(int most) => _meter.Wanted(most);

    /// <summary>Returns how many of the bytes belong to the body. Callers use this if the body needs no
    /// conversion.</summary>
    public int Take(ReadOnlySpan<byte> data) => _meter.Take(data);

    /// <summary>
    /// Writes the next bytes of the body. If the client needs a chunked body and the replica sent none, or the reverse,
    /// this method converts it.
    /// </summary>
    /// <returns>The number of bytes that belong to the body.</returns>
    public int Write(ByteWriter writer, ReadOnlySpan<byte> data)
    {
        if (_removesChunks)
            return RemoveChunks(writer, data);
        var taken = _meter.Take(data);
        if (_addsChunks)
            writer.WriteChunk(data[..taken]);
        else
            writer.Write(data[..taken]);
        return taken;
    }

    /// <summary>Ends the body, because the replica has closed the connection.</summary>
    /// <returns>False if the replica had announced another end of the body, by a length or by chunks. The body is then
    /// incomplete.</returns>
    public readonly bool TryEnd(ByteWriter writer)
    {
        if (_addsChunks)
            writer.Write("0\r\n\r\n"u8);
        return from.Kind == BodyKind.UntilClose;
    }

    private int RemoveChunks(ByteWriter writer, ReadOnlySpan<byte> data)
    {
        var taken = 0;
        while (taken < data.Length && !_chunks.IsDone && !_chunks.IsBad)
        {
            taken += _chunks.Read(data[taken..], out var content);
            writer.Write(content);
        }
        return taken;
    }
}
