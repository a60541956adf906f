using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// Reads the body of a replica's response for clients with HTTP/2 or HTTP/3. It removes the chunk sizes of HTTP/1.1,
/// because the newer protocols mark the end of a body in another way.
/// </summary>
internal sealed class AnswerReader(BackendConnection connection, Framing framing)
{
    private readonly ByteWriter _trailers = new();
    private BodyMeter _meter = new(framing.Kind == BodyKind.Chunked ? default : framing);
    private ChunkReader _chunks;
    private bool _hasEnded;

    /// <summary>True if the whole content has been read.</summary>
    public bool IsDone => _hasEnded || (IsChunked ? _chunks.IsDone : _meter.IsDone);

    public Framing Framing => framing;

    private bool IsChunked => framing.Kind == BodyKind.Chunked;

    /// <summary>Reads the next part of the response's body.</summary>
    /// <returns>The next part of the content; empty at the end, or if the replica broke off its response.</returns>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(byte[] buffer)
    {
        while (!IsDone)
        {
            var count = await ReadBytesAsync(buffer.AsMemory(0, IsChunked
                ? buffer.Length : _meter.Wanted(buffer.Length)));
            _hasEnded = count == 0 && framing.Kind == BodyKind.UntilClose && !connection.IsBroken;
            if (count == 0)
                return default;
            var length = IsChunked ? RemoveChunks(buffer.AsSpan(0, count)) : _meter.Take(buffer.AsSpan(0, count));
            if (_chunks.IsBad || length > 0)
                return _chunks.IsBad ? default : buffer.AsMemory(0, length);
        }
        return default;
    }

    /// <returns>The trailers, which are headers after the body; null if there are none.</returns>
    public MessageHead? TakeTrailers()
    {
        if (_trailers.Length <= 2)
            return null;
        var head = new MessageHead();
        var lines = _trailers.Written.ToArray();
        _trailers.Release();
        return HeadParser.ParseTrailers(head, lines, 0, lines.Length) == HeadState.Complete ? head : null;
    }

    // First returns the bytes that arrived together with the headers, because the body begins with them.
    private ValueTask<int> ReadBytesAsync(Memory<byte> buffer)
    {
        var count = Math.Min(connection.Unread.Length, buffer.Length);
        if (count == 0)
            return connection.ReadAsync(buffer);
        connection.Unread[..count].CopyTo(buffer);
        connection.Take(count);
        return new ValueTask<int>(count);
    }

    /// <summary>Removes the chunk sizes, and moves the content to the beginning of the buffer.</summary>
    /// <returns>The length of the content.</returns>
    private int RemoveChunks(Span<byte> data)
    {
        var (at, length) = (0, 0);
        while (at < data.Length && !_chunks.IsDone && !_chunks.IsBad)
        {
            var wasInTrailers = _chunks.IsInTrailers;
            var count = _chunks.Read(data[at..], out var content);
            if (wasInTrailers)
                _trailers.Write(data.Slice(at, count));
            content.CopyTo(data[length..]);
            length += content.Length;
            at += count;
        }
        return length;
    }
}
