using System.Buffers;
using System.Diagnostics;
using Orchestrator.Http.Frames;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Linux;

namespace Orchestrator.Http.Http2;

/// <summary>
/// An HTTP/2 stream: one request of a client, and its response. The object is reused for other requests.
/// </summary>
internal sealed class Http2Stream : Exchange
{
    private const int BufferSize = 32 << 10, NewMs = 20, LingerMs = 5000;
    private const long Never = long.MaxValue;

    private readonly Http2Connection _connection;
    private readonly ForwardingHeaders _forwarding;
    private readonly ByteWriter _head = new();
    private readonly LoopSignal _changed = new();
    private BackendConnection? _waitingFor;
    private Task<bool>? _sending;
    private long _began, _deadline;
    // The bytes that the Content-Length still promises; null if there is none.
    private long? _missing;
    private bool _isGrpc;
    private volatile bool _isReset;

    public Http2Stream(Http2Connection connection, Gateway gateway, ForwardingHeaders forwarding)
        : base(gateway, forwarding)
    {
        (_connection, _forwarding) = (connection, forwarding);
        Body = new Http2Body(count => connection.Accept(this, count));
    }

    public int Id { get; private set; }

    /// <summary>
    /// The number of bytes of the response that the client accepts now. After the beginning, only
    /// <see cref="Http2Output"/> may change it, because it does so under its lock.
    /// </summary>
    public long Window { get; set; }

    /// <summary>The number of bytes of the request's body that the client may send now.</summary>
    public int Receivable { get; set; }

    /// <summary>
    /// The number of bytes of the request's body that were read since the client was last allowed to send more.
    /// </summary>
    public int Accepted { get; set; }

    public Http2Body Body { get; }

    /// <summary>True if the client or this node has ended the stream early.</summary>
    public bool IsReset => _isReset;

    public bool HasRequestEnded { get; private set; }

    /// <summary>True as soon as the last frame of the response is being written.</summary>
    public bool HasResponseEnded { get; private set; }

    public bool IsOpen => !_isReset && !(HasRequestEnded && HasResponseEnded);

    /// <summary>True if the client could not have expected an answer yet.</summary>
    public bool IsNew => Status == 0 && Stopwatch.GetElapsedTime(_began).TotalMilliseconds < NewMs;

    /// <summary>True if the client has exceeded a time limit. The object is not reused then.</summary>
    public bool IsLate { get; private set; }

    protected override bool HasClientLeft => _isReset;

    private Http2Output Output => _connection.Output;

    private long StallMs => (long)Gateway.Settings.StallTimeout.TotalMilliseconds;

    public void Begin(int id, int window, int receivable, bool hasEnded)
    {
        (Id, Window, Receivable, Accepted, _isReset, _sending) = (id, window, receivable, 0, false, null);
        (HasRequestEnded, HasResponseEnded, _missing, _isGrpc) = (hasEnded, false, null, false);
        (Status, Sent, _began, _deadline) = (0, 0, Stopwatch.GetTimestamp(), Never);
        Body.Begin(hasEnded);
        _head.Clear();
        Request.Clear();
    }

    /// <summary>Answers the request. It never throws, because no code waits for it and would notice the
    /// exception.</summary>
    public async Task AnswerAsync(Http2Head head)
    {
        var own = Read(head) ?? await AdmitAsync(_connection.IsTls);
        var selection = own is null ? BackendSelection : null;
        try
        {
            if ((own ?? await RunAsync(default)) is { } answer)
                await WriteAsync(answer);
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            Status = Status > 0 ? Status : 499;
            Reset(Http2Error.Internal);
        }
        RecordRequest(Destination, selection);
        await FinishAsync();
    }

    /// <summary>Takes a part of the request's body.</summary>
    public Http2Error Receive(ReadOnlySpan<byte> data, bool isLast)
    {
        _missing -= data.Length;
        // With a wrong Content-Length, the replica would look for the next request at the wrong place. But a client may
        // end its body early when it has got an answer.
        var isShort = isLast && _missing > 0;
        if (_missing < 0 || (isShort && Status == 0))
            return Http2Error.Protocol;
        HasRequestEnded = isLast;
        // curl 7.88 notices that its own frame has closed the stream only when another frame arrives.
        if (isLast && HasResponseEnded && !_isGrpc)
            Output.Write(FrameType.Ping, 0, [0, 0]);
        if (!Body.TryAdd(data, isLast && !isShort))
            _connection.Accept(this, data.Length);
        if (isLast)
            Wake();
        return Http2Error.None;
    }

    /// <summary>Ends the work for the stream without telling the client.</summary>
    public void Cancel()
    {
        _isReset = true;
        Interlocked.Exchange(ref _waitingFor, null)?.Close();
        _connection.Accept(null, Body.Cut());
        Wake();
    }

    public void Reset(Http2Error error)
    {
        if (!_isReset)
            _connection.WriteReset(Id, error);
        Cancel();
    }

    /// <summary>Lets a waiting write continue, because the client may accept more data now.</summary>
    public void Wake() => _changed.Set();

    /// <summary>A gRPC client may be silent for any time, because its body is a stream of messages.</summary>
    public bool MarkIfLate(long now) => IsLate |= now > Volatile.Read(ref _deadline)
        || (!_isGrpc && Body.WaitingSince is > 0 and var since && now - since > StallMs);

    protected override void BeginBody(BackendConnection connection) =>
        _sending = Request.Body.Kind == BodyKind.None ? null
            : new Http2Sender(Body, Request.Body.Kind == BodyKind.Chunked).SendAsync(connection);

    protected override bool EndBody() =>
        _sending is null or { IsCompletedSuccessfully: true, Result: true } && !_isReset;

    protected override void WaitFor(BackendConnection connection)
    {
        Volatile.Write(ref _waitingFor, connection);
        if (_isReset)
            Interlocked.Exchange(ref _waitingFor, null)?.Close();
    }

    protected override bool StopWaiting() => Interlocked.Exchange(ref _waitingFor, null) is not null;

    protected override ValueTask RelayInterimAsync()
    {
        if (Answer.Status != 100 || Request.ExpectsContinue)
            WriteHead(Answer, isLast: false);
        return ValueTask.CompletedTask;
    }

    protected override OwnAnswer Explain() =>
        OwnAnswer.Because(502, "the replica sent no valid response");

    protected override async ValueTask<bool> RelayAsync(BackendConnection connection)
    {
        (Status, var isLast) = (Answer.Status, IsLast());
        WriteHead(Answer, isLast: Framing.Kind == BodyKind.None);
        var isWhole = Framing.Kind == BodyKind.None || (HasAll(connection) ? await WriteAllAsync(connection)
            : await CopyAsync(connection));
        return isWhole && !isLast && connection.Unread.IsEmpty;
    }

    /// <summary>True if the whole body of the response arrived together with its headers.</summary>
    private bool HasAll(BackendConnection connection) =>
        Framing.Kind == BodyKind.Length && connection.Unread.Length >= Framing.Length;

    private async ValueTask<bool> WriteAllAsync(BackendConnection connection)
    {
        var length = (int)Framing.Length;
        await WriteAsync(connection.Unread[..length], isLast: true);
        connection.Take(length);
        return true;
    }

    /// <summary>Copies the body of the response to the client.</summary>
    /// <returns>False if the replica broke off its response.</returns>
    private async ValueTask<bool> CopyAsync(BackendConnection connection)
    {
        var reader = new AnswerReader(connection, Framing);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            while (!reader.IsDone)
            {
                var data = await reader.ReadAsync(buffer);
                if (data.IsEmpty && !reader.IsDone)
                {
                    Reset(Http2Error.Internal);
                    return false;
                }
                var trailers = reader.IsDone ? reader.TakeTrailers() : null;
                if (!data.IsEmpty || trailers is null)
                    await WriteAsync(data, isLast: reader.IsDone && trailers is null);
                if (trailers is not null)
                    WriteTrailers(trailers);
            }
            return true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <exception cref="IOException">The stream was reset.</exception>
    private async ValueTask WriteAsync(ReadOnlyMemory<byte> data, bool isLast)
    {
        do
        {
            while (Output.DrainAsync() is { IsCompleted: false } draining)
                await draining;
            if (_isReset)
                throw new IOException("the stream was reset");
            HasResponseEnded = isLast;
            var length = Output.WriteData(this, data.Span, isLast);
            Sent += length;
            data = data[length..];
            HasResponseEnded &= data.IsEmpty;
            if (length > 0 || data.IsEmpty)
                _deadline = Never;
            else
                await WaitAsync(_isGrpc ? Never : Environment.TickCount64 + StallMs);
        }
        while (!data.IsEmpty);
    }

    private ValueTask WaitAsync(long deadline)
    {
        Volatile.Write(ref _deadline, Math.Min(_deadline, deadline));
        return _changed.WaitAsync();
    }

    private void WriteHeaders(bool isLast)
    {
        HasResponseEnded = isLast;
        if (!_isReset)
            Output.WriteHeaders(Id, Writer.Written.Span, isLast);
    }

    private void WriteHead(MessageHead head, bool isLast)
    {
        Writer.Clear();
        HpackWriter.WriteStatus(Writer, head.Status);
        var hasNames = Tokens.ReadConnection(head).HasFlag(ConnectionTokens.Names);
        foreach (ref readonly var line in head.Lines)
            if (Passes(head, line, hasNames))
                HpackWriter.Write(Writer, head.Name(line), head.Value(line));
        if (_connection.IsTls && Gateway.Invitation() is { Length: > 0 } invitation
            && head.CountOf(HeaderKind.AltSvc) == 0)
            HpackWriter.Write(Writer, "alt-svc"u8, invitation);
        WriteHeaders(isLast);
    }

    private void WriteTrailers(MessageHead trailers)
    {
        Writer.Clear();
        foreach (ref readonly var line in trailers.Lines)
            if (line.Kind == HeaderKind.Other)
                HpackWriter.Write(Writer, trailers.Name(line), trailers.Value(line));
        WriteHeaders(isLast: true);
    }

    private bool Passes(MessageHead head, in HeaderLine line, bool hasNames) => line.Kind switch
    {
        HeaderKind.Connection or HeaderKind.HopByHop or HeaderKind.TransferEncoding or HeaderKind.Upgrade => false,
        HeaderKind.Other => !hasNames || !Tokens.IsNamed(head, head.Name(line)),
        HeaderKind.ContentLength => !_isGrpc && head.Status is >= 200 and not 204,
        _ => true,
    };

    /// <summary>Converts the request to the form of HTTP/1.1, and checks it.</summary>
    /// <returns>The error response that refuses the request; null if the request is valid.</returns>
    private OwnAnswer? Read(Http2Head head)
    {
        head.Write(_head, !Body.IsDone);
        var isParsed = HeadParser.ParseRequest(Request.Head, _head.Buffer, 0, _head.Length) == HeadState.Complete;
        if (head.IsTooLong)
            return OwnAnswer.Because(431, "the headers are too long");
        if (head.Error is not null || !isParsed)
            return OwnAnswer.Because(400, head.Error ?? Request.Head.Error);
        var status = Request.Begin(Gateway.Settings);
        _missing = status > 0 || Request.Body.Kind == BodyKind.Chunked ? null : Request.Body.Length;
        _isGrpc = Request.IsGrpc;
        return status > 0 ? OwnAnswer.Because(status, Request.Head.Error)
            : _missing > 0 && Body.IsDone
                ? OwnAnswer.Because(400, "the body is shorter than its Content-Length") : null;
    }

    private ValueTask WriteAsync(OwnAnswer answer)
    {
        // A gRPC client would take a text for a damaged message, so it gets a status of its own protocol.
        var sent = _isGrpc ? GrpcRefusal.Of(answer) : answer;
        var body = sent.BodyFor(Request);
        Status = answer.Status;
        WriteHead(sent.HeadFor(Request), isLast: body.Length == 0);
        return body.Length == 0 ? default : WriteAsync(body, isLast: true);
    }

    private async Task FinishAsync()
    {
        _connection.Accept(this, Body.Cut());
        if (_sending is not null)
            await _sending;
        // Some clients lose the response if the stream is reset during their upload. So the rest is discarded for a
        // while, as by nginx.
        while (!HasRequestEnded && !_isReset && !_isGrpc)
            await WaitAsync(Environment.TickCount64 + LingerMs);
        if (!HasRequestEnded)
            Reset(Http2Error.None);
        Release();
        _head.Release();
        _connection.Remove(this);
    }

    private void RecordRequest(Destination<HttpBackend>? to, BackendSelection? selection)
    {
        var head = Request.Head;
        Gateway.Records.Note(new RequestNote
        {
            Client = _forwarding.Origin(head),
            Line = Line(head),
            Referer = head.Value(HeaderKind.Referer),
            UserAgent = head.Value(HeaderKind.UserAgent),
            Host = Request.Host,
            Status = Status,
            Sent = Sent,
            Destination = to,
            Attempts = selection?.Attempts ?? 0,
            Backend = selection?.Backend,
            Took = Stopwatch.GetElapsedTime(_began),
        });
    }

    // Returns the request's first line for the access log, with "HTTP/2" as its version. It overwrites the version
    // "HTTP/1.1" in the buffer, which is not needed any more.
    private static ReadOnlySpan<byte> Line(MessageHead head)
    {
        if (head.LineAt.End.Value < 8)
            return default;
        var line = head.Buffer.AsSpan(head.LineAt);
        "HTTP/2"u8.CopyTo(line[^8..]);
        return line[..^2];
    }
}
