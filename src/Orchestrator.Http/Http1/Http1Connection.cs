using System.Diagnostics;
using System.Runtime.CompilerServices;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Http1;

/// <summary>Serves the requests of an HTTP/1 client, one after the other.</summary>
internal sealed class Http1Connection
{
    private const int BufferMin = 2048;

    private readonly Client _client;
    private readonly Gateway _gateway;
    private readonly ForwardingHeaders _forwarding;
    private readonly Request _request;
    private readonly ByteWriter _writer = new();
    private readonly Http1Exchange _exchange;
    private byte[] _buffer = new byte[BufferMin];
    private int _start, _end;
    private long _began;
    private bool _isHttp2;

    public Http1Connection(Client client, Gateway gateway, ForwardingHeaders forwarding)
    {
        (_client, _gateway, _forwarding) = (client, gateway, forwarding);
        _exchange = new Http1Exchange(client, gateway, forwarding);
        _request = _exchange.Request;
    }

    /// <summary>Serves requests until the connection ends, or until the client begins to use HTTP/2.</summary>
    /// <returns>True if the client uses HTTP/2.</returns>
    public async Task<bool> RunAsync()
    {
        try
        {
            while (await ReadHeadAsync() && await AnswerAsync())
                PrepareNextRequest();
            return _isHttp2;
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            // Ignore the error, because clients may disconnect at any time.
            return false;
        }
        finally
        {
            _writer.Release();
            _exchange.Release();
        }
    }

    /// <summary>Reads the first line and the headers of the next request.</summary>
    /// <returns>False if there is no further request, or if it was refused.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> ReadHeadAsync()
    {
        var isBegun = false;
        _request.Clear();
        _client.IdleSince = Environment.TickCount64;
        _client.Expect(_began == 0 ? _gateway.Settings.HeadTimeout : _gateway.Settings.IdleTimeout);
        while (true)
        {
            var state = _end == _start
                ? HeadState.Incomplete : HeadParser.ParseRequest(_request.Head, _buffer, _start, _end);
            var length = (state == HeadState.Complete ? _request.Head.End : _end) - _start;
            var isTooLong = state != HeadState.Bad && length > _gateway.Settings.HeadMax;
            if (state == HeadState.Complete && !isTooLong)
                return StartRequest();
            if (state == HeadState.Bad && IsHttp2())
                return false;
            if (state == HeadState.Bad || isTooLong)
                return await RefuseAsync(isTooLong ? TooLong() : 400);
            if (!isBegun && _end > _start && _began != 0)
                _client.Expect(_gateway.Settings.HeadTimeout);
            isBegun = _end > _start;
            var count = await _client.ReadAsync(Room());
            _end += count;
            if (count == 0)
                return isBegun && _client.IsLate && await RefuseAsync(408);
        }
    }

    // Clients that use HTTP/2 without TLS, such as gRPC clients, begin with a line that no HTTP/1 request has.
    private bool IsHttp2()
    {
        _isHttp2 = _began == 0 && !_client.IsTls
            && _buffer.AsSpan(_start, _end - _start).StartsWith("PRI * HTTP/2.0\r\n"u8);
        if (_isHttp2)
            _client.Raw.Unread(_buffer.AsSpan(_start, _end - _start));
        return _isHttp2;
    }

    private bool StartRequest()
    {
        _client.ExpectNothing();
        _client.IdleSince = 0;
        _began = Stopwatch.GetTimestamp();
        return true;
    }

    private Memory<byte> Room()
    {
        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, _buffer.Length * 2);
        return _buffer.AsMemory(_end);
    }

    /// <returns>False if the connection must end.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> AnswerAsync()
    {
        if (_request.Begin(_gateway.Settings) is > 0 and var status)
            return await RefuseAsync(status);
        _request.KeepAlive &= !_client.IsEnding;
        var own = await _exchange.AdmitAsync(_client.IsTls);
        var isPassed = own is null;
        if (isPassed && !TryBeginBody())
            return await RefuseAsync(400);
        try
        {
            own = isPassed ? await ForwardAsync() : own;
            var sent = own is null ? _exchange.Sent : await SendAsync(own);
            RecordRequest(own?.Status ?? _exchange.Status, sent, _exchange.Destination, isPassed);
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            RecordRequest(
                _exchange.Status is > 0 and var last ? last : 499, _exchange.Sent, _exchange.Destination,
                isPassed);
            return false;
        }
        if (isPassed)
            await _exchange.FinishAsync();
        if (own is not null && _request.Body.Kind != BodyKind.None)
            await _client.LingerAsync();
        return _request.KeepAlive;
    }

    /// <returns>False if the part of the body that has arrived is invalid.</returns>
    private bool TryBeginBody()
    {
        var bodyAt = _request.Head.End;
        _start = bodyAt + _exchange.Body.Begin(_request.Body, _buffer.AsSpan(bodyAt, _end - bodyAt));
        if (_exchange.Body.IsBad)
            _request.Head.Error = RequestBody.BadChunks;
        return !_exchange.Body.IsBad;
    }

    private ValueTask<OwnAnswer?> ForwardAsync()
    {
        _exchange.Early = _buffer.AsMemory(_start, _end - _start);
        return _exchange.RunAsync(_buffer.AsMemory(_request.Head.End, _start - _request.Head.End));
    }

    /// <summary>Sends a response that this node makes itself.</summary>
    /// <returns>The size of the response's body in bytes.</returns>
    private async ValueTask<int> SendAsync(OwnAnswer answer)
    {
        // The node may not have read the whole body, so it does not know where the next request begins.
        _request.KeepAlive &= _request.Body.Kind == BodyKind.None;
        _start = Math.Max(_start, _request.Head.End);
        _writer.Clear();
        var sent = answer.Write(_writer, _request);
        _client.ExpectWriting(_gateway.Settings.StallTimeout);
        await _client.WriteAsync(_writer.Written);
        return sent;
    }

    private int TooLong()
    {
        var hasLine = _buffer.AsSpan(_start, _end - _start).Contains((byte)'\n');
        _request.Head.Error = hasLine ? "the headers are too long" : "the address is too long";
        return hasLine ? 431 : 414;
    }

    /// <summary>Sends an error response, after which the connection ends.</summary>
    /// <returns>Always false, because data after an invalid request cannot be parsed.</returns>
    private async ValueTask<bool> RefuseAsync(int status)
    {
        _request.KeepAlive = false;
        var reason = status == 408 ? "the request did not arrive in time" : _request.Head.Error;
        _writer.Clear();
        var sent = OwnAnswer.Because(status, reason).Write(_writer, _request);
        RecordRequest(status, sent, null, false);
        await _client.WriteAsync(_writer.Written);
        await _client.LingerAsync();
        return false;
    }

    private void RecordRequest(int status, long sent, Destination<HttpBackend>? to, bool isPassed)
    {
        var head = _request.Head;
        _gateway.Records.Note(new RequestNote
        {
            Client = _forwarding.Origin(head),
            Line = head.Line.IsEmpty ? FirstLine() : head.Line,
            Referer = head.Value(HeaderKind.Referer),
            UserAgent = head.Value(HeaderKind.UserAgent),
            Host = _request.Host,
            Status = status,
            Sent = sent,
            Destination = to,
            Attempts = isPassed ? _exchange.BackendSelection.Attempts : 0,
            Backend = isPassed ? _exchange.BackendSelection.Backend : null,
            Took = Stopwatch.GetElapsedTime(_began),
        });
    }

    // Returns the text for the access log if a request was refused before its first line was parsed.
    private ReadOnlySpan<byte> FirstLine()
    {
        var arrived = _buffer.AsSpan(_start, Math.Min(256, _end - _start));
        return arrived.IndexOfAny((byte)'\r', (byte)'\n') is >= 0 and var length ? arrived[..length] : arrived;
    }

    /// <summary>Moves the part of the next request that has already arrived to the beginning of the buffer.</summary>
    private void PrepareNextRequest()
    {
        _writer.Release();
        _exchange.Release();
        if (_exchange.Body.TakeRest() is { Length: > 0 } rest)
            (_buffer, _start, _end) = (rest.Length < BufferMin ? [.. rest, .. new byte[BufferMin]] : rest, 0,
                rest.Length);
        else
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            (_start, _end) = (0, _end - _start);
        }
    }
}
