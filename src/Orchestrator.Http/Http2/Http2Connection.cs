using Orchestrator.Execution;
using Orchestrator.Http.Frames;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Http2;

/// <summary>Serves the connection of an HTTP/2 client, and passes each request to an <see cref="Http2Stream"/>.
/// </summary>
internal sealed class Http2Connection
{
    // The limits on bytes of request bodies that the client may send before a replica has read them. The first is for
    // each stream, the second for the whole connection.
    private const int StreamWindow = 512 << 10, Window = 2 << 20;

    private const int StreamsMax = 128, SpareMax = 16, ResetsKept = 1024;

    private readonly Client _client;
    private readonly Gateway _gateway;
    private readonly ForwardingHeaders _forwarding;
    private readonly Lock _lock = new();
    private readonly Dictionary<int, Http2Stream> _streams = [];
    private readonly Stack<Http2Stream> _spare = new();
    // The streams that this node has reset. Their frames may still be on the way, and are no error.
    private readonly Queue<int> _reset = new();
    private readonly HpackReader _headers = new();
    private readonly Http2Head _head;
    private readonly Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> _addHeader;
    private readonly FrameReader _frames;
    private int _lastStream, _receivable = Window, _accepted;
    private ResetBudget _budget;

    public Http2Connection(Client client, Gateway gateway, ForwardingHeaders forwarding)
    {
        (_client, _gateway, _forwarding) = (client, gateway, forwarding);
        _head = new Http2Head(gateway.Settings.HeadMax);
        _addHeader = _head.Add;
        _frames = new FrameReader(2 * gateway.Settings.HeadMax) { AwaitsPreface = true };
        Output = new Http2Output(client, gateway.Settings);
    }

    public Http2Output Output { get; }

    public bool IsTls => _client.IsTls;

    /// <summary>Runs until the connection ends.</summary>
    public async Task RunAsync()
    {
        try
        {
            Greet();
            while (_frames.Error == Http2Error.None && _frames.Add(await _client.ReadAsync(_frames.Room())))
                HandleFrames();
        }
        finally
        {
            foreach (var stream in Snapshot())
                stream.Cancel();
        }
        Output.Write(FrameType.GoAway, 0, _lastStream, (int)_frames.Error);
        await Output.EndAsync();
        if (_frames.Error != Http2Error.None)
            await _client.LingerAsync();
    }

    /// <summary>Lets the client send more, because bytes of a body were read or discarded.</summary>
    /// <param name="stream">Null if only the connection as a whole may send more.</param>
    /// <param name="count">The number of these bytes.</param>
    public void Accept(Http2Stream? stream, int count)
    {
        if (count == 0)
            return;
        int ofAll = 0, ofStream = 0;
        lock (_lock)
        {
            if ((_accepted += count) >= Window / 4)
                (ofAll, _receivable, _accepted) = (_accepted, _receivable + _accepted, 0);
            if (stream is { HasRequestEnded: false } && (stream.Accepted += count) >= StreamWindow / 4)
            {
                (ofStream, stream.Accepted) = (stream.Accepted, 0);
                stream.Receivable += ofStream;
            }
        }
        if (ofStream > 0 && !stream!.IsReset)
            Output.Write(FrameType.WindowUpdate, stream.Id, ofStream);
        if (ofAll > 0)
            Output.Write(FrameType.WindowUpdate, 0, ofAll);
    }

    public void WriteReset(int stream, Http2Error error)
    {
        lock (_lock)
        {
            if (_reset.Count == ResetsKept)
                _reset.Dequeue();
            _reset.Enqueue(stream);
        }
        Output.Write(FrameType.Reset, stream, (int)error);
    }

    /// <summary>Removes a stream after its response. The object may be reused for another request.</summary>
    public void Remove(Http2Stream stream)
    {
        lock (_lock)
        {
            _streams.Remove(stream.Id);
            if (_spare.Count < SpareMax && !stream.IsLate)
                _spare.Push(stream);
            if (_streams.Count > 0 || _frames.Error != Http2Error.None)
                return;
            _client.IdleSince = Environment.TickCount64;
            _client.Expect(_gateway.Settings.IdleTimeout);
        }
    }

    private Http2Stream[] Snapshot()
    {
        lock (_lock)
            return [.. _streams.Values];
    }

    private Http2Stream? Find(int id)
    {
        lock (_lock)
            return _streams.GetValueOrDefault(id);
    }

    private void Greet()
    {
        _client.Expect(_gateway.Settings.HeadTimeout);
        Output.Write(FrameType.Settings, FrameFlags.None, 0, Http2Settings.Encode(
            (Http2Settings.Streams, StreamsMax), (Http2Settings.Window, StreamWindow),
            (Http2Settings.HeadSize, _gateway.Settings.HeadMax)));
        Output.Write(FrameType.WindowUpdate, 0, Window - Http2Settings.WindowFirst);
        // With the highest number in GOAWAY, all open requests are still answered, but the client begins no new ones.
        _client.Ending = () => Output.Write(FrameType.GoAway, 0, int.MaxValue, (int)Http2Error.None);
        _client.Checking = EndLateStreams;
    }

    // Streams are marked under the lock, so that none is reused for another request before its reset.
    private void EndLateStreams(long now)
    {
        Http2Stream[] late;
        lock (_lock)
            late = _streams.Count == 0 ? [] : [.. _streams.Values.Where(stream => stream.MarkIfLate(now))];
        foreach (var stream in late)
            stream.Reset(stream.HasResponseEnded ? Http2Error.None : Http2Error.Cancel);
    }

    private void HandleFrames()
    {
        while (_frames.TryRead(out var frame, out var payload))
            _frames.Error = frame.Type switch
            {
                // grpcio resets a stream that it has never opened if the deadline of a call passes very early.
                FrameType.Reset when _lastStream > 0 => TakeReset(frame),
                FrameType.Data or FrameType.Reset or FrameType.WindowUpdate when frame.Stream > _lastStream =>
                    Http2Error.Protocol,
                FrameType.Data => TakeData(frame, payload),
                FrameType.Headers => TakeHeaders(frame, payload),
                FrameType.Settings when !frame.Flags.HasFlag(FrameFlags.Ack) => TakeSettings(payload),
                FrameType.Ping when !frame.Flags.HasFlag(FrameFlags.Ack) => TakePing(payload),
                FrameType.WindowUpdate => TakeWindow(frame.Stream, FrameReader.NumberOf(payload)),
                _ => Http2Error.None,
            };
    }

    private Http2Error TakeData(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        var stream = FindReceiving(frame.Stream);
        lock (_lock)
            if ((_receivable -= frame.Length) < 0 || (stream is not null && (stream.Receivable -= frame.Length) < 0))
                return Http2Error.FlowControl;
        Accept(stream, stream is null ? frame.Length : frame.Length - payload.Length);
        return stream?.Receive(payload, frame.Flags.HasFlag(FrameFlags.EndStream))
            ?? (WasReset(frame.Stream) ? Http2Error.None : Refuse(frame.Stream, Http2Error.StreamClosed));
    }

    private Http2Stream? FindReceiving(int id) =>
        Find(id) is { HasRequestEnded: false, IsReset: false } stream ? stream : null;

    private bool WasReset(int id)
    {
        lock (_lock)
            return _reset.Contains(id);
    }

    private Http2Error TakeHeaders(FrameHeader frame, ReadOnlySpan<byte> block)
    {
        _head.Begin();
        if (!_headers.TryRead(block, _addHeader))
            return Http2Error.Compression;
        var hasEnded = frame.Flags.HasFlag(FrameFlags.EndStream);
        if (frame.Stream <= _lastStream)
            return TakeTrailers(frame.Stream, hasEnded);
        _lastStream = frame.Stream;
        if (Open(frame.Stream, hasEnded) is not { } stream)
            return Refuse(frame.Stream, Http2Error.Refused);
        stream.AnswerAsync(_head).Detach();
        return Http2Error.None;
    }

    private Http2Error TakeTrailers(int id, bool hasEnded) =>
        FindReceiving(id) is { } stream
            ? hasEnded && _head.AreTrailers ? stream.Receive(default, isLast: true) : Http2Error.Protocol
        : WasReset(id) ? Http2Error.None
        : Find(id) is not null || id == _lastStream ? Http2Error.StreamClosed : Http2Error.Protocol;

    /// <returns>Null if the client has too many open streams.</returns>
    private Http2Stream? Open(int id, bool hasEnded)
    {
        lock (_lock)
        {
            // A stream stays here for a moment after it has ended for the client, which may then open the next one.
            if (_streams.Count >= StreamsMax
                && (_streams.Count >= 2 * StreamsMax || _streams.Values.Count(s => s.IsOpen) >= StreamsMax))
                return null;
            var stream = _spare.TryPop(out var spare) ? spare : new Http2Stream(this, _gateway, _forwarding);
            stream.Begin(id, Output.StreamWindow, StreamWindow, hasEnded);
            _streams.Add(id, stream);
            _client.ExpectNothing();
            _client.IdleSince = 0;
            return stream;
        }
    }

    private Http2Error Refuse(int id, Http2Error error)
    {
        Find(id)?.Cancel();
        WriteReset(id, error);
        return _budget.Spend(Environment.TickCount64);
    }

    private Http2Error TakeReset(FrameHeader frame)
    {
        var stream = Find(frame.Stream);
        var isWasted = stream is { IsNew: true };
        stream?.Cancel();
        return isWasted ? _budget.Spend(Environment.TickCount64) : Http2Error.None;
    }

    private Http2Error TakeSettings(ReadOnlySpan<byte> payload)
    {
        var error = Output.Apply(payload, Snapshot());
        WakeAll();
        return error;
    }

    private Http2Error TakePing(ReadOnlySpan<byte> payload)
    {
        Output.Write(FrameType.Ping, FrameFlags.Ack, 0, payload);
        return Http2Error.None;
    }

    private Http2Error TakeWindow(int id, int size)
    {
        var stream = Find(id);
        if (size == 0)
            return Http2Error.Protocol;
        if ((id == 0 || stream is not null) && !Output.TryWiden(stream, size))
            return id == 0 ? Http2Error.FlowControl : Refuse(id, Http2Error.FlowControl);
        if (id == 0)
            WakeAll();
        stream?.Wake();
        return Http2Error.None;
    }

    private void WakeAll()
    {
        foreach (var stream in Snapshot())
            stream.Wake();
    }
}
