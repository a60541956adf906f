namespace Orchestrator.Http.Messages;

/// <summary>
/// Parses a chunked body (Transfer-Encoding: chunked) that arrives in parts of any size. Chunk sizes and line ends must
/// follow the standard exactly. Otherwise this proxy and the replica could disagree where the body ends, so an attacker
/// could hide a second request.
/// </summary>
internal struct ChunkReader
{
    private const int DigitsMax = 15, LineMax = 4096, TrailersMax = 32 << 10;

    private State _state;
    private long _left;
    private int _count;

    private enum State : byte
    {
        Size, Extension, SizeEnd, Data, DataCr, DataLf, TrailerStart, Trailer, TrailerLf, LastLf, Done, Bad,
    }

    public readonly bool IsDone => _state == State.Done;

    public readonly bool IsBad => _state == State.Bad;

    /// <summary>True after the last chunk. Then the parser is in the trailers, which are headers after the body, or has
    /// passed them.</summary>
    public readonly bool IsInTrailers => _state is >= State.TrailerStart and <= State.Done;

    /// <summary>
    /// Reads up to the end of the next piece of content. If the data or the last chunk ends before that,
    /// <paramref name="content"/> is empty.
    /// </summary>
    /// <returns>The number of bytes that were read. If this is not all of <paramref name="data"/>, the caller must read
    /// the rest by another call.</returns>
    public int Read(ReadOnlySpan<byte> data, out ReadOnlySpan<byte> content)
    {
        content = default;
        var at = 0;
        while (at < data.Length && _state < State.Done)
            if (_state == State.Data)
            {
                content = data.Slice(at, (int)Math.Min(_left, data.Length - at));
                _left -= content.Length;
                _state = _left == 0 ? State.DataCr : State.Data;
                return at + content.Length;
            }
            else
            {
                var before = _state;
                _state = Next(data[at++]);
                if (before == State.SizeEnd && _state == State.TrailerStart)
                    return at;
            }
        return at;
    }

    private State Next(byte next) => _state switch
    {
        State.Size => InSize(next),
        State.Extension => next == '\r' ? State.SizeEnd : next == '\n' || ++_count > LineMax
            ? State.Bad : State.Extension,
        State.SizeEnd => next != '\n' ? State.Bad : Begin(),
        State.DataCr => next == '\r' ? State.DataLf : State.Bad,
        State.DataLf => next == '\n' ? Restart() : State.Bad,
        State.TrailerStart => next == '\r' ? State.LastLf : InTrailer(next),
        State.Trailer => next == '\r' ? State.TrailerLf : InTrailer(next),
        State.TrailerLf => next == '\n' ? State.TrailerStart : State.Bad,
        State.LastLf => next == '\n' ? State.Done : State.Bad,
        _ => State.Bad,
    };

    private State InSize(byte next)
    {
        if (char.IsAsciiHexDigit((char)next))
        {
            _left = (_left << 4) | (uint)HexValue(next);
            return ++_count > DigitsMax ? State.Bad : State.Size;
        }
        return _count == 0 ? State.Bad : next switch
        {
            (byte)'\r' => State.SizeEnd,
            (byte)';' or (byte)' ' or (byte)'\t' => State.Extension,
            _ => State.Bad,
        };
    }

    private State InTrailer(byte next) => next is (byte)'\n' or 0 || ++_count > TrailersMax ? State.Bad : State.Trailer;

    private State Begin()
    {
        _count = 0;
        return _left == 0 ? State.TrailerStart : State.Data;
    }

    private State Restart()
    {
        (_left, _count) = (0, 0);
        return State.Size;
    }

    private static int HexValue(byte digit) => digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10;
}
