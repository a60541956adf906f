using System.Runtime.CompilerServices;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// Passes a request to a replica, and the replica's response to the client. Subclasses write the response in the
/// client's version of HTTP.
/// </summary>
internal abstract class Exchange(Gateway gateway, ForwardingHeaders forwarding)
{
    private const int AnswerHeadMax = 256 << 10, BrokenMax = 3;

    private Func<Destination<HttpBackend>?>? _find;
    private RouteTable<HttpBackend>? _routes;
    private RouteEdits? _edits;
    private bool _isSilent;

    public Request Request { get; } = new();

    public BackendSelection BackendSelection { get; } = new();

    /// <summary>The status code of the response; 0 until the response begins.</summary>
    public int Status { get; protected set; }

    /// <summary>The size of the response's body in bytes.</summary>
    public long Sent { get; protected set; }

    /// <summary>The route that <see cref="AdmitAsync"/> has found; null if none fits.</summary>
    public Destination<HttpBackend>? Destination { get; private set; }

    /// <summary>True if the request must go to the replica by HTTP/2, whatever its route says.</summary>
    protected virtual bool NeedsHttp2 => Request.IsGrpc;

    /// <summary>True if the client no longer waits for the response.</summary>
    protected abstract bool HasClientLeft { get; }

    protected Gateway Gateway => gateway;

    protected ByteWriter Writer { get; } = new();

    protected MessageHead Answer { get; } = new();

    /// <summary>The way in which the replica marks the end of its response's body, such as a length or
    /// chunks.</summary>
    protected Framing Framing { get; private set; }

    // A request with a body is never sent again, because its body is not stored. Nor is a request that changes
    // something on the server, because the change could happen twice.
    private bool MayRepeat => Request.IsSafe && Request.Body.Kind == BodyKind.None && !Request.IsUpgrade;

    /// <summary>Finds the route of the request, and runs the steps of its options.</summary>
    /// <returns>The node's own response, or null if a replica must answer.</returns>
    public ValueTask<OwnAnswer?> AdmitAsync(bool isTls)
    {
        (_routes, Status, Sent) = (gateway.Routes, 0, 0);
        if (forwarding.Preview is { } preview
            && _routes.Previews.GetValueOrDefault(preview)?.Translate(Request.Host) is { } host)
            Request.ReplaceHost(host);
        Destination = FindIn(_routes);
        // The checks of a load balancer are neither requests nor errors of a route.
        if (gateway.AnswerCheck(Request, Destination) is { } readiness)
        {
            Destination = null;
            return new ValueTask<OwnAnswer?>(readiness);
        }
        isTls |= forwarding.SaysTls(Request.Head);
        return Destination is { Steps.Length: > 0 } destination
            ? RunStepsAsync(destination, isTls) : gateway.AnswerAsync(Request, Destination, isTls);
    }

    /// <summary>Passes the request to a replica, and the response to the client.</summary>
    /// <param name="arrived">The part of the request's body that has already arrived.</param>
    /// <returns>An error response that the caller must send; null if the client has got the replica's
    /// response.</returns>
    public ValueTask<OwnAnswer?> RunAsync(ReadOnlyMemory<byte> arrived)
    {
        _find ??= FindAgain;
        return Destination?.Sleeper is { } sleeper ? VisitAsync(sleeper, arrived) : PassAsync(arrived, null);
    }

    private async ValueTask<OwnAnswer?> VisitAsync(Sleeper sleeper, ReadOnlyMemory<byte> arrived)
    {
        using var visit = new SleeperVisit(sleeper, sleeper.IsMonitor(Request), _find!, () => HasClientLeft);
        return await PassAsync(arrived, visit);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<OwnAnswer?> PassAsync(ReadOnlyMemory<byte> arrived, SleeperVisit? visit)
    {
        var protocol = Request.Edits?.Protocol ?? default;
        BackendSelection.Begin(
            protocol with { IsHttp2 = (protocol.IsHttp2 || NeedsHttp2) && !Request.IsUpgrade },
            Request.Edits?.Preferred);
        if (Request.Edits?.BodyLimit is { } limit && !limit.TryCount(arrived.Span))
            return limit.Refusal;
        for (var broken = 0; broken < BrokenMax; broken++)
        {
            var connection = await (visit is null
                ? BackendSelection.ConnectAsync(_find!, MayRepeat, isFresh: broken > 0)
                : visit.ConnectAsync(BackendSelection, MayRepeat, isFresh: broken > 0));
            if (connection is null && (FindAgain()?.Gap ?? Destination?.Gap) is { } gap)
            {
                if (await WaitAsync(gap) is var refusal && (refusal is not null || HasClientLeft))
                    return refusal ?? EndWithoutClient();
                connection = await BackendSelection.ConnectAsync(_find!, MayRepeat, isFresh: broken > 0);
            }
            if (connection is null)
                return visit is { IsAbandoned: true } ? EndWithoutClient() : visit?.Answer ?? ExplainNoReplica();
            var error = await TryAsync(connection, arrived);
            if (error is null || !MayRepeat || !_isSilent)
                return error;
        }
        return OwnAnswer.Because(502, "the replica sent no valid response");
    }

    private ValueTask<OwnAnswer?> WaitAsync(Gap gap) => gap.WaitAsync(() => HasClientLeft);

    /// <summary>Returns the buffers to the pool. The next request takes new ones.</summary>
    public void Release()
    {
        Writer.Release();
        _edits?.Release();
        (_routes, Destination) = (null, null);
    }

    /// <summary>Begins to send the rest of the request's body to the replica.</summary>
    protected abstract void BeginBody(BackendConnection connection);

    /// <summary>Stops sending the request's body, because the replica has answered or broken off.</summary>
    /// <returns>True if the replica has got the whole body.</returns>
    protected abstract bool EndBody();

    /// <summary>From now on, closes the connection to the replica if the client disconnects.</summary>
    protected abstract void WaitFor(BackendConnection connection);

    /// <summary>
    /// Ends the effect of <see cref="WaitFor"/>. From now on, the connection to the replica stays open even if the
    /// client disconnects.
    /// </summary>
    /// <returns>False if the client has disconnected in the meantime.</returns>
    protected abstract bool StopWaiting();

    protected abstract ValueTask RelayInterimAsync();

    /// <summary>Sends the replica's response to the client.</summary>
    /// <returns>True if the connection to the replica can be used for another request.</returns>
    protected abstract ValueTask<bool> RelayAsync(BackendConnection connection);

    /// <returns>The error response for the client if the replica sent no valid response.</returns>
    protected abstract OwnAnswer Explain();

    /// <summary>
    /// True if the replica may close its connection after this response, so that it cannot be used again.
    /// </summary>
    protected bool IsLast()
    {
        var tokens = Tokens.ReadConnection(Answer);
        return Framing.Kind == BodyKind.UntilClose
            || (Answer.Minor > 0 ? tokens.HasFlag(ConnectionTokens.Close)
                : !tokens.HasFlag(ConnectionTokens.KeepAlive));
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<OwnAnswer?> RunStepsAsync(Destination<HttpBackend> destination, bool isTls)
    {
        var own = await gateway.AnswerAsync(Request, destination, isTls);
        Request.Edits = _edits ??= new RouteEdits(forwarding) { HasClientLeft = () => HasClientLeft };
        _edits.Begin(Request, destination, isTls);
        for (var i = 0; own is null && i < destination.Steps.Length; i++)
            own = await destination.Steps[i].RunAsync(Request, _edits);
        return own;
    }

    private Destination<HttpBackend>? FindIn(RouteTable<HttpBackend> routes) =>
        routes.Find(Request.Host, Request.Path) is { } found
        && (forwarding.Preview is null || forwarding.Preview == found.Preview?.Stack) ? found : null;

    // The routes may change while a request waits. Steps of one service must neither be skipped nor reach another.
    private Destination<HttpBackend>? FindAgain() => gateway.Routes == _routes ? Destination
        : FindIn(gateway.Routes) is { } now
            && (now.ServiceId == Destination?.ServiceId || (now.Steps.Length == 0 && Request.Edits is null)) ? now
                : null;

    private OwnAnswer ExplainNoReplica() => BackendSelection switch
    {
        { HasTlsFailed: true } => OwnAnswer.Because(502, "the replica has no TLS, or its certificate is refused"),
        _ when Destination?.StopReason is { } reason => OwnAnswer.Because(503, reason, 1),
        { Backend: null } => OwnAnswer.Because(503, "no replica of the service is ready", 1),
        _ => OwnAnswer.Because(503, "no replica of the service can be connected to", 1),
    };

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<OwnAnswer?> TryAsync(BackendConnection connection, ReadOnlyMemory<byte> arrived)
    {
        var isReusable = false;
        _isSilent = true;
        try
        {
            WaitFor(connection);
            connection.BatchNextWrite();
            // Ignore a failed write. The replica may have sent a response before it closed its side, and this response
            // is read below.
            await connection.TryWriteAsync(WriteRequest(arrived.Span));
            connection.BodyLimit = Request.Edits?.BodyLimit;
            BeginBody(connection);
            if (!await ReadHeadAsync(connection))
                return !StopWaiting() ? EndWithoutClient()
                    : connection.BodyLimit is { IsExceeded: true } limit ? limit.Refusal : Explain();
            // A tunnel passes the end of the client's data on, and the replica may still answer.
            if (Answer.Status == 101)
                StopWaiting();
            isReusable = await (Request.Edits is { } edits ? RelayAsync(connection, edits) : RelayAsync(connection));
            return null;
        }
        finally
        {
            if (StopWaiting() & EndBody() && isReusable)
                BackendSelection.Pool.Return(connection);
            else
                connection.Close();
            BackendSelection.Leave();
        }
    }

    private ReadOnlyMemory<byte> WriteRequest(ReadOnlySpan<byte> arrived)
    {
        Writer.Clear();
        if (Request.Edits is { Target: not null } or { RequestHeaders.IsEmpty: false })
            Request.Edits.WriteRequest(Writer, Request);
        else
            RequestWriter.Write(Writer, Request, forwarding);
        Writer.Write(arrived);
        return Writer.Written;
    }

    private ValueTask<bool> RelayAsync(BackendConnection connection, RouteEdits edits)
    {
        if (edits.Cookie is { } cookie && BackendSelection.Backend != edits.Preferred)
            edits.ResponseHeaders.Add(cookie(BackendSelection.Backend!, edits.IsTls));
        var reader = edits.Encode is null ? null : new AnswerReader(connection, Framing);
        var encoded = edits.Encode?.Invoke(Request, Answer, reader!);
        edits.Change(Answer);
        return encoded is null ? RelayAsync(connection) : RelayEncodedAsync(connection, reader!, encoded);
    }

    private async ValueTask<bool> RelayEncodedAsync(BackendConnection connection, AnswerReader reader, Stream encoded)
    {
        var isLast = IsLast();
        Framing = new Framing(BodyKind.UntilClose);
        await using (encoded)
            await RelayAsync(connection.Through(encoded));
        return reader.IsDone && !isLast && connection.Unread.IsEmpty;
    }

    // The client has disconnected. The access log gets the status 499, as in nginx.
    private OwnAnswer? EndWithoutClient()
    {
        (Status, Request.KeepAlive) = (499, false);
        return null;
    }

    /// <summary>Reads the headers of the replica's response. Interim responses before it are passed to the
    /// client.</summary>
    /// <returns>False if the replica sent no valid response.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> ReadHeadAsync(BackendConnection connection)
    {
        while (true)
        {
            var state = HeadParser.ParseResponse(Answer, connection.Bytes, connection.Start, connection.End);
            if (state == HeadState.Bad || (state == HeadState.Incomplete && connection.Unread.Length > AnswerHeadMax))
                return false;
            if (state == HeadState.Incomplete && !connection.Add(await connection.FillAsync()))
                return false;
            // Some data has arrived, so the replica may have processed the request. The request must not be sent again.
            _isSilent = false;
            if (state == HeadState.Incomplete)
                continue;
            connection.Take(Answer.End - connection.Start);
            if (Answer.Status is >= 200 or 101)
                return TryFrame();
            await RelayInterimAsync();
        }
    }

    private bool TryFrame()
    {
        var framing = Framing.OfResponse(Answer, Request.IsHead);
        Framing = framing ?? default;
        return framing is not null && (Answer.Status != 101 || Request.IsUpgrade);
    }
}
