using System.Buffers;
using System.Text;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// A request whose headers have arrived. <see cref="Begin"/> checks them. The object is reused for the next request on
/// the connection.
/// </summary>
internal sealed class Request
{
    private static readonly SearchValues<byte> s_notInHosts = SearchValues.Create("/?#@ ,\t"u8);

    private char[] _host = new char[64], _path = new char[256];
    private int _hostLength, _pathLength;
    private byte[]? _replacedHost;

    public MessageHead Head { get; } = new();

    public Framing Body { get; private set; }

    /// <summary>
    /// The position in the buffer of the headers at which the replica's target begins and ends. The target is the path
    /// with the query, or "*".
    /// </summary>
    public Range TargetAt { get; private set; }

    /// <summary>The position of the host with its port, as the client sent it.</summary>
    public Range AuthorityAt { get; private set; }

    public ReadOnlySpan<byte> Target => Head.Buffer.AsSpan(TargetAt);

    public ReadOnlySpan<byte> Authority => _replacedHost ?? Head.Buffer.AsSpan(AuthorityAt);

    /// <summary>The host without its port.</summary>
    public ReadOnlySpan<char> Host => _host.AsSpan(0, _hostLength);

    /// <summary>
    /// The path that is compared with the routes. It is decoded, and its "." and ".." segments are resolved.
    /// </summary>
    public ReadOnlySpan<char> Path => _path.AsSpan(0, _pathLength);

    /// <summary>True if the target is a whole URL. The host in it then replaces the Host header.</summary>
    public bool HasWholeUrl { get; private set; }

    /// <summary>True if the replica gets <see cref="Authority"/> in place of the client's Host header.</summary>
    public bool ReplacesHost => HasWholeUrl || _replacedHost is not null;

    public bool IsHead { get; private set; }

    /// <summary>True if the method, such as GET, changes nothing on the server, so that the request may be sent
    /// again.</summary>
    public bool IsSafe { get; private set; }

    /// <summary>True if the client wants to switch to another protocol, such as WebSocket.</summary>
    public bool IsUpgrade { get; private set; }

    /// <summary>True if the Connection header contains names of other headers. These apply only to this connection, so
    /// they must not be passed on.</summary>
    public bool HasNamedHeaders { get; private set; }

    /// <summary>True if the client waits for the response "100 Continue" before it sends the body.</summary>
    public bool ExpectsContinue { get; private set; }

    /// <summary>True if the client may send another request on this connection.</summary>
    public bool KeepAlive { get; set; }

    /// <summary>The path as the client sent it, without the query.</summary>
    public ReadOnlySpan<byte> RawPath => Target.StartsWith("/"u8) ? Target[..^Query.Length] : "/"u8;

    /// <summary>The query with its question mark; empty if there is none.</summary>
    public ReadOnlySpan<byte> Query => Target.IndexOf((byte)'?') is >= 0 and var start ? Target[start..] : default;

    /// <summary>The changes that the options of the route make; null if it has none.</summary>
    public RouteEdits? Edits { get; set; }

    public bool IsGrpc => Head.IsGrpc;

    /// <summary>Checks the parsed headers, and reads the target and the host from them.</summary>
    /// <returns>0 if the request is valid, or else the status code of the error response, see
    /// <see cref="MessageHead.Error"/>.</returns>
    public int Begin(HttpSettings settings)
    {
        if (Framing.OfRequest(Head) is not { } body)
            return Head.CountOf(HeaderKind.TransferEncoding) == 1 && Head.CountOf(HeaderKind.ContentLength) == 0
                && Head.Minor > 0 ? 501 : 400;
        Body = body;
        ReadMethod();
        ReadConnection();
        if (Head.Text.Length > settings.TargetMax)
            return Refuse(414, "the address is too long");
        if (Head.Method.SequenceEqual("CONNECT"u8))
            return Refuse(405, "the method CONNECT is not supported");
        return ReadTarget() ? ReadHost() : Refuse(400, "the address must begin with / or be a whole URL");
    }

    /// <summary>Treats the request from now on as one for another host.</summary>
    public void ReplaceHost(string host)
    {
        _replacedHost = Encoding.Latin1.GetBytes(host);
        Reserve(ref _host, host.Length);
        _hostLength = Encoding.Latin1.GetChars(_replacedHost, _host);
    }

    /// <summary>Resets the state for the next request.</summary>
    public void Clear()
    {
        (TargetAt, AuthorityAt, HasWholeUrl, _hostLength, _pathLength) = (default, default, false, 0, 0);
        (IsHead, IsSafe, IsUpgrade, ExpectsContinue, KeepAlive) = (false, false, false, false, false);
        (Edits, _replacedHost) = (null, null);
    }

    private void ReadMethod()
    {
        var method = Head.Method;
        IsHead = method.SequenceEqual("HEAD"u8);
        IsSafe = IsHead || method.SequenceEqual("GET"u8) || method.SequenceEqual("OPTIONS"u8);
    }

    private void ReadConnection()
    {
        var connection = Tokens.ReadConnection(Head);
        KeepAlive = Head.Minor > 0
            ? !connection.HasFlag(ConnectionTokens.Close) : connection.HasFlag(ConnectionTokens.KeepAlive);
        HasNamedHeaders = connection.HasFlag(ConnectionTokens.Names);
        // Ignore a request to switch to HTTP/2 (h2c). Clients then continue with HTTP/1, or begin with HTTP/2 at once
        // next time.
        IsUpgrade = connection.HasFlag(ConnectionTokens.Upgrade) && Head.Minor > 0
            && Head.CountOf(HeaderKind.Upgrade) > 0
            && !Ascii.EqualsIgnoreCase(Head.Value(HeaderKind.Upgrade), "h2c"u8);
        ExpectsContinue = Head.Minor > 0 && Ascii.EqualsIgnoreCase(Head.Value(HeaderKind.Expect), "100-continue"u8);
    }

    private bool ReadTarget()
    {
        var text = Head.Text;
        var start = Head.TextAt.Start.Value;
        TargetAt = Head.TextAt;
        if (text[0] == '/' || text.SequenceEqual("*"u8))
            return true;
        var scheme = text.IndexOf("://"u8);
        if (scheme is not (4 or 5) || !Ascii.EqualsIgnoreCase(text[..4], "http"u8))
            return false;
        var from = scheme + 3;
        var rest = text[from..];
        var length = rest.IndexOfAny("/?#"u8) is >= 0 and var slash ? slash : rest.Length;
        (HasWholeUrl, AuthorityAt) = (true, (start + from)..(start + from + length));
        TargetAt = (start + from + length)..Head.TextAt.End;
        return length > 0 && (Target.IsEmpty || Target[0] is (byte)'/' or (byte)'?');
    }

    private int ReadHost()
    {
        var hosts = Head.CountOf(HeaderKind.Host);
        if (hosts > 1 || (hosts == 0 && Head.Minor > 0))
            return Refuse(400, hosts == 0 ? "there is no Host header" : "there is more than one Host header");
        foreach (ref readonly var line in Head.Lines)
            if (line.Kind == HeaderKind.Host && !HasWholeUrl)
                AuthorityAt = line.ValueStart..line.End;
        if (Authority.ContainsAny(s_notInHosts))
            return Refuse(400, "the Host header is not a host");
        var host = HostOnly(Authority);
        Reserve(ref _host, host.Length);
        _hostLength = Encoding.Latin1.GetChars(host, _host);
        Reserve(ref _path, Target.Length + 1);
        _pathLength = RoutePath.Normalize(Target, _path);
        return 0;
    }

    private static ReadOnlySpan<byte> HostOnly(ReadOnlySpan<byte> authority)
    {
        var end = authority.StartsWith("["u8) ? authority.IndexOf((byte)']') + 1 : authority.LastIndexOf((byte)':');
        return end > 0 ? authority[..end] : authority;
    }

    private static void Reserve(ref char[] buffer, int length)
    {
        if (buffer.Length < length)
            buffer = new char[length * 2];
    }

    private int Refuse(int status, string error)
    {
        Head.Error = error;
        return status;
    }
}
