using System.Net;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>The changes that the options of a route make to a request and its response. The object is reused.</summary>
internal sealed class RouteEdits(ForwardingHeaders forwarding)
{
    private readonly ByteWriter _buffer = new();
    private readonly MessageHead _unchanged = new();

    public ForwardingHeaders Forwarding => forwarding;

    /// <summary>Tells a step that waits whether the client still does.</summary>
    public required Func<bool> HasClientLeft { get; init; }

    public Destination<HttpBackend> Destination { get; private set; } = null!;

    /// <summary>The client's address behind all trusted proxies; null if it is unknown.</summary>
    public IPAddress? Client { get; private set; }

    public bool IsTls { get; private set; }

    public HeaderEdits RequestHeaders { get; } = new();

    public HeaderEdits ResponseHeaders { get; } = new();

    /// <summary>The path and query for the replica; null if they are unchanged.</summary>
    public byte[]? Target { get; set; }

    public BodyLimit? BodyLimit { get; set; }

    public BackendProtocol Protocol { get; set; }

    /// <summary>The replica that gets the request if it can be connected to.</summary>
    public HttpBackend? Preferred { get; set; }

    /// <summary>Makes the cookie for a client that got another replica than the preferred one.</summary>
    public Func<HttpBackend, bool, HeaderEdit>? Cookie { get; set; }

    /// <summary>Returns another body for a response, and records its headers. Null keeps the body.</summary>
    public Func<Request, MessageHead, AnswerReader, AsyncStream?>? Encode { get; set; }

    /// <summary>The route's own page for outages; null means the usual one.</summary>
    public byte[]? ErrorPage { get; set; }

    public void Begin(Request request, Destination<HttpBackend> destination, bool isTls)
    {
        (Destination, Client, IsTls) = (destination, forwarding.Origin(request.Head), isTls);
        (Target, BodyLimit, Protocol, Preferred, Cookie, Encode) = (null, null, default, null, null, null);
        ErrorPage = null;
        RequestHeaders.Clear();
        ResponseHeaders.Clear();
    }

    /// <summary>Writes the request for the replica. The changes come last, so no header of the client can undo them.
    /// </summary>
    public void WriteRequest(ByteWriter writer, Request request)
    {
        _buffer.Clear();
        RequestWriter.Write(_buffer, request, forwarding);
        HeadParser.ParseRequest(_unchanged, _buffer.Buffer, 0, _buffer.Length);
        writer.Write(_unchanged.Method);
        writer.Write(" "u8);
        writer.Write(Target ?? _unchanged.Text);
        writer.Write(" HTTP/1.1\r\n"u8);
        RequestHeaders.Write(writer, _unchanged);
    }

    /// <summary>Changes the headers of a response. They are valid until <see cref="Release"/>.</summary>
    public void Change(MessageHead answer)
    {
        if (ResponseHeaders.IsEmpty)
            return;
        _buffer.Clear();
        ResponseWriter.WriteStatus(_buffer, answer);
        ResponseHeaders.Write(_buffer, answer);
        // The replica's version decides whether its connection stays open.
        var minor = answer.Minor;
        HeadParser.ParseResponse(answer, _buffer.Buffer, 0, _buffer.Length);
        answer.Minor = minor;
    }

    public void Release() => _buffer.Release();
}
