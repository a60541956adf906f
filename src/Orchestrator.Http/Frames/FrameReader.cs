using System.Buffers.Binary;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Frames;

/// <summary>Cuts the bytes of a connection into frames, and checks what needs no state of streams (RFC 9113, 4 and 6).
/// It removes padding, and joins HEADERS with their CONTINUATION frames.</summary>
internal sealed class FrameReader(int blockMax)
{
    private const int BufferMin = 4096, PrioritySize = 5;

    private readonly ByteWriter _block = new();
    private byte[] _buffer = new byte[BufferMin];
    private int _start, _end;
    private FrameHeader _unfinished;
    private bool _hasSettings;

    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>The reason why the connection must end. After it is set, no frame is read.</summary>
    public Http2Error Error { get; set; }

    public bool AwaitsPreface { get; set; }

    /// <summary>Returns the place for the next read, whose size goes to <see cref="Add"/>.</summary>
    public Memory<byte> Room()
    {
        _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, _buffer.Length * 2);
        return _buffer.AsMemory(_end);
    }

    /// <returns>False at the end of the connection.</returns>
    public bool Add(int count)
    {
        _end += count;
        if (AwaitsPreface && !Preface.StartsWith(_buffer.AsSpan(0, Math.Min(_end, Preface.Length))))
            Error = Http2Error.Protocol;
        if (AwaitsPreface && _end >= Preface.Length)
            (AwaitsPreface, _start) = (false, Preface.Length);
        return count > 0;
    }

    /// <summary>Reads the next whole frame. Its payload is valid until the next call.</summary>
    public bool TryRead(out FrameHeader frame, out ReadOnlySpan<byte> payload)
    {
        while (TryCut(out frame, out payload) && TryUnwrap(frame, ref payload))
            if (frame.Type is not (FrameType.Headers or FrameType.Continuation) || TryJoin(ref frame, ref payload))
                return true;
        return false;
    }

    private bool TryCut(out FrameHeader frame, out ReadOnlySpan<byte> payload)
    {
        frame = default;
        payload = default;
        if (Error != Http2Error.None || AwaitsPreface || _end - _start < FrameHeader.Size)
            return false;
        frame = FrameHeader.Read(_buffer.AsSpan(_start));
        Error = !IsInPlace(frame) ? Http2Error.Protocol : HasRightSize(frame) ? Http2Error.None : Http2Error.FrameSize;
        if (Error != Http2Error.None || _end - _start < FrameHeader.Size + frame.Length)
            return false;
        payload = _buffer.AsSpan(_start + FrameHeader.Size, frame.Length);
        (_start, _hasSettings) = (_start + FrameHeader.Size + frame.Length, true);
        return true;
    }

    private bool IsInPlace(FrameHeader frame) => frame.Type switch
    {
        _ when _unfinished.Stream != 0 => frame.Type == FrameType.Continuation && frame.Stream == _unfinished.Stream,
        not FrameType.Settings when !_hasSettings => false,
        FrameType.Continuation or FrameType.PushPromise => false,
        FrameType.Settings or FrameType.Ping or FrameType.GoAway => frame.Stream == 0,
        FrameType.Data or FrameType.Headers or FrameType.Reset => frame.Stream % 2 == 1,
        FrameType.Priority => frame.Stream != 0,
        FrameType.WindowUpdate => frame.Stream == 0 || frame.Stream % 2 == 1,
        _ => true,
    };

    private static bool HasRightSize(FrameHeader frame) => frame.Length <= FrameHeader.LengthMax && frame.Type switch
    {
        FrameType.Priority => frame.Length == PrioritySize,
        FrameType.Reset or FrameType.WindowUpdate => frame.Length == 4,
        FrameType.Settings => frame.Flags.HasFlag(FrameFlags.Ack) ? frame.Length == 0 : frame.Length % 6 == 0,
        FrameType.Ping => frame.Length == 8,
        FrameType.GoAway => frame.Length >= 8,
        _ => frame.Length >= PrefixOf(frame),
    };

    private static int PrefixOf(FrameHeader frame) => frame.Type > FrameType.Headers ? 0
        : (frame.Flags.HasFlag(FrameFlags.Padded) ? 1 : 0)
            + (frame.Type == FrameType.Headers && frame.Flags.HasFlag(FrameFlags.Priority) ? PrioritySize : 0);

    private bool TryUnwrap(FrameHeader frame, scoped ref ReadOnlySpan<byte> payload)
    {
        var prefix = frame.Type == FrameType.Priority ? PrioritySize : PrefixOf(frame);
        var padding = frame.Type <= FrameType.Headers && frame.Flags.HasFlag(FrameFlags.Padded) ? payload[0] : 0;
        var dependsOnItself = prefix >= PrioritySize && NumberOf(payload[(prefix - PrioritySize)..]) == frame.Stream;
        if (prefix + padding > payload.Length || dependsOnItself)
            Error = Http2Error.Protocol;
        else
            payload = payload[prefix..^padding];
        return Error == Http2Error.None;
    }

    /// <summary>Reads the 31 bits with which several payloads begin.</summary>
    public static int NumberOf(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt32BigEndian(bytes) & int.MaxValue;

    private bool TryJoin(scoped ref FrameHeader frame, scoped ref ReadOnlySpan<byte> payload)
    {
        var isLast = frame.Flags.HasFlag(FrameFlags.EndHeaders);
        if (frame.Type == FrameType.Headers)
        {
            _block.Release();
            if (isLast)
                return true;
            _unfinished = frame;
        }
        _block.Write(payload);
        if (_block.Length > blockMax || (payload.IsEmpty && !isLast && frame.Type == FrameType.Continuation))
            Error = Http2Error.Calm;
        if (!isLast || Error != Http2Error.None)
            return false;
        (frame, _unfinished) = (_unfinished, default);
        payload = _block.Written.Span;
        return true;
    }
}
