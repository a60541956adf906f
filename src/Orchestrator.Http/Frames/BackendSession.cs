using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Frames;

/// <summary>The state of an HTTP/2 connection to a replica, with one stream at a time. It does no I/O.</summary>
internal sealed class BackendSession
{
    private const int Window = 256 << 10;

    private readonly HpackReader _headers = new();
    private readonly Http2Settings _peer = new();
    private BackendAnswer? _answer;
    private long _window = Http2Settings.WindowFirst, _streamCredit;
    private int _stream = -1, _received, _streamReceived;
    private bool _isEnding;

    public BackendSession()
    {
        Outgoing.Write(FrameReader.Preface);
        var settings = Http2Settings.Encode((Http2Settings.Push, 0), (Http2Settings.Window, Window));
        Outgoing.WriteFrame(FrameType.Settings, FrameFlags.None, 0, settings);
        Outgoing.WriteFrame(FrameType.WindowUpdate, 0, 2 * Window);
    }

    /// <summary>The frames that must be sent to the replica.</summary>
    public ByteWriter Outgoing { get; } = new();

    /// <summary>The part of the response that has arrived, in the form of HTTP/1.1.</summary>
    public ByteWriter Incoming { get; } = new();

    /// <summary>True if the replica wants no further data of the present request.</summary>
    public bool IsReset { get; private set; }

    /// <summary>True if no further request is possible, and the last one has its response.</summary>
    public bool HasEnded => (_isEnding || _stream == int.MaxValue) && _answer is not { HasEnded: false };

    public void Begin(BackendRequest request, ReadOnlySpan<byte> block)
    {
        (_stream, _streamCredit, _streamReceived, IsReset) = (_stream + 2, 0, 0, false);
        _answer = new BackendAnswer(request, Incoming);
        Outgoing.WriteHeaderFrames(_stream, _peer.Confirm(block), request.IsDone);
    }

    /// <returns>The number of bytes that flow control has allowed.</returns>
    public int WriteData(ReadOnlySpan<byte> data, bool isLast)
    {
        var allowed = Math.Clamp(Math.Min(_window, _peer.StreamWindow + _streamCredit), 0, FrameHeader.LengthMax);
        var length = (int)Math.Min(allowed, data.Length);
        var flags = isLast && length == data.Length ? FrameFlags.EndStream : FrameFlags.None;
        if (length > 0 || flags != FrameFlags.None)
            Outgoing.WriteFrame(FrameType.Data, flags, _stream, data[..length]);
        (_window, _streamCredit) = (_window - length, _streamCredit - length);
        return length;
    }

    /// <summary>Lets the replica send more, because the client has taken all that has arrived.</summary>
    public void Accept()
    {
        if (_streamReceived < Window / 4 || _answer is not { HasEnded: false })
            return;
        Outgoing.WriteFrame(FrameType.WindowUpdate, _stream, _streamReceived);
        _streamReceived = 0;
    }

    /// <returns>False if the connection must end.</returns>
    public bool TryTake(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        var answer = frame.Stream == _stream && _answer is { HasEnded: false } ? _answer : null;
        var isLast = frame.Flags.HasFlag(FrameFlags.EndStream);
        switch (frame.Type)
        {
            case FrameType.Headers:
                return _headers.TryRead(payload, (name, value) => answer?.AddHeader(name, value))
                    && answer?.TryEndHeaders(isLast) != false;
            case FrameType.Data:
                return TryCount(frame) && answer?.TryAddData(payload, isLast) != false;
            case FrameType.Reset:
                IsReset |= frame.Stream == _stream;
                return answer is null;
            case FrameType.GoAway:
                _isEnding = true;
                return FrameReader.NumberOf(payload) >= _stream;
            case FrameType.WindowUpdate:
                _window += frame.Stream == 0 ? FrameReader.NumberOf(payload) : 0;
                _streamCredit += frame.Stream == _stream ? FrameReader.NumberOf(payload) : 0;
                return true;
            case FrameType.Settings or FrameType.Ping when !frame.Flags.HasFlag(FrameFlags.Ack):
                Outgoing.WriteFrame(frame.Type, FrameFlags.Ack, 0, frame.Type == FrameType.Ping ? payload : default);
                return frame.Type == FrameType.Ping || _peer.Read(payload) == Http2Error.None;
            default:
                return true;
        }
    }

    private bool TryCount(FrameHeader data)
    {
        _streamReceived += data.Stream == _stream ? data.Length : 0;
        if ((_received += data.Length) >= Window)
        {
            Outgoing.WriteFrame(FrameType.WindowUpdate, 0, _received);
            _received = 0;
        }
        return _streamReceived <= Window;
    }
}
