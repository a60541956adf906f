namespace Orchestrator.Http.Messages;

/// <summary>Determines which of the arriving bytes belong to a message's body.</summary>
internal struct BodyMeter(Framing framing)
{
    private readonly BodyKind _kind = framing.Kind;
    private long _left = framing.Length;
    private ChunkReader _chunks;

    public readonly bool IsDone => _kind switch
    {
        BodyKind.Length => _left == 0,
        BodyKind.Chunked => _chunks.IsDone,
        BodyKind.UntilClose => false,
        _ => true,
    };

    /// <summary>True if a chunk is invalid.</summary>
    public readonly bool IsBad => _chunks.IsBad;

    /// <summary>Returns how many bytes can be read without reading a part of the next message.</summary>
    public readonly int Wanted(int most) => _kind == BodyKind.Length ? (int)Math.Min(_left, most) : most;

    /// <summary>Finds out where the body ends in the bytes that have arrived.</summary>
    /// <returns>The number of bytes at the beginning of <paramref name="data"/> that belong to the body.</returns>
    public int Take(ReadOnlySpan<byte> data)
    {
        if (_kind == BodyKind.UntilClose)
            return data.Length;
        if (_kind == BodyKind.Chunked)
            return TakeChunks(data);
        var taken = (int)Math.Min(_left, data.Length);
        _left -= taken;
        return taken;
    }

    private int TakeChunks(ReadOnlySpan<byte> data)
    {
        var taken = 0;
        while (taken < data.Length && !_chunks.IsDone && !_chunks.IsBad)
            taken += _chunks.Read(data[taken..], out _);
        return taken;
    }
}
