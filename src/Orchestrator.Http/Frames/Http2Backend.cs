using System.Net.Security;
using Orchestrator.Execution;
using Orchestrator.Http.Messages;
using Orchestrator.Linux;

namespace Orchestrator.Http.Frames;

/// <summary>An HTTP/2 connection to a replica that looks like one of HTTP/1.1. So gRPC passes the same code as all
/// other requests.</summary>
internal sealed class Http2Backend : AsyncStream
{
    // Flow control limits data. This limit is for interim responses and for answers to pings.
    private const int BufferedMax = 4 << 20;

    private readonly Lock _lock = new();
    private readonly BackendSession _session = new();
    private readonly FrameReader _frames = new(BackendAnswer.HeadMax);
    private readonly LoopSignal _changed = new();
    private readonly ByteWriter _content = new(), _sending = new();
    private readonly Stream _transport;
    private readonly Http2Body _answer;
    private BackendRequest? _request;
    private bool _isSending;
    private volatile bool _hasEnded;

    public Http2Backend(Stream transport)
    {
        (_transport, _answer) = (transport, new Http2Body(_ => Accept()));
        ReceiveAsync().Detach();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _answer.ReadAsync(buffer, cancellationToken);

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_hasEnded, this);
        if (buffer.IsEmpty)
            return;
        var body = _request is null or { IsDone: true } ? Begin(buffer) : buffer;
        _request!.WriteContent(_content, body.Span);
        for (var rest = _content.Written; !body.IsEmpty && !TryWrite(ref rest); await _changed.WaitAsync())
            SendAsync().Detach();
        _content.Release();
        SendAsync().Detach();
    }

    protected override void Dispose(bool disposing)
    {
        _transport.Dispose();
        base.Dispose(disposing);
    }

    private ReadOnlyMemory<byte> Begin(ReadOnlyMemory<byte> buffer)
    {
        _request = new BackendRequest(buffer.ToArray());
        _request.WriteHeaders(_content, _transport is SslStream);
        lock (_lock)
            _session.Begin(_request, _content.Written.Span);
        _content.Clear();
        return buffer[_request.Head.End..];
    }

    /// <returns>False if the rest must wait for the replica.</returns>
    private bool TryWrite(ref ReadOnlyMemory<byte> rest)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_hasEnded, this);
            // The replica has answered without the rest, which is discarded.
            if (_session.IsReset)
                return true;
            if (_session.Outgoing.Length > FrameHeader.LengthMax)
                return false;
            for (var length = 1; length > 0; rest = rest[length..])
                if ((length = _session.WriteData(rest.Span, _request!.IsDone)) == rest.Length)
                    return true;
            return false;
        }
    }

    private void Accept()
    {
        if (_answer.Buffered > 0)
            return;
        lock (_lock)
            _session.Accept();
        SendAsync().Detach();
    }

    private async Task SendAsync()
    {
        try
        {
            for (var isSender = false; TryTakeOutgoing(isSender); isSender = true)
            {
                await _transport.WriteAsync(_sending.Written);
                _sending.Release();
                _changed.Set();
            }
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            // The replica may have answered before it closed its side, so reading goes on to the end.
        }
    }

    private bool TryTakeOutgoing(bool isSender)
    {
        lock (_lock)
        {
            if (_isSending && !isSender)
                return false;
            _sending.Write(_session.Outgoing.Written.Span);
            _session.Outgoing.Release();
            return _isSending = _sending.Length > 0;
        }
    }

    private async Task ReceiveAsync()
    {
        try
        {
            while (!_hasEnded && _frames.Add(await _transport.ReadAsync(_frames.Room())))
            {
                _hasEnded = !TryHandleFrames();
                _answer.TryAdd(_session.Incoming.Written.Span, isLast: _hasEnded);
                _session.Incoming.Release();
                _changed.Set();
                SendAsync().Detach();
            }
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            // The reader notices that the response is incomplete.
        }
        _hasEnded = true;
        _answer.TryAdd(default, isLast: true);
        _changed.Set();
    }

    private bool TryHandleFrames()
    {
        lock (_lock)
        {
            while (_frames.TryRead(out var frame, out var payload))
                if (!_session.TryTake(frame, payload)
                    || _answer.Buffered + _session.Incoming.Length + _session.Outgoing.Length > BufferedMax)
                    return false;
            return _frames.Error == Http2Error.None && !_session.HasEnded;
        }
    }
}
