using static Orchestrator.Tests.Http.ComparedRequest;

namespace Orchestrator.Tests.Http;

/// <summary>The kinds of requests and responses for which the node is compared with nginx.</summary>
internal static class ComparedRequests
{
    private const string Close = $"Host: {Host}\r\nConnection: close\r\n";
    private const string Open = $"Host: {Host}\r\n";
    private const string Next = $"GET {NextPath} HTTP/1.1\r\n{Close}\r\n";

    public static IReadOnlyList<ComparedRequest> All { get; } = [
        .. Methods(), .. Targets(), .. Queries(), .. Names(), .. Values(), .. HopByHop(), .. Hosts(), .. Lengths(),
        .. Chunks(), .. Versions(), .. Connections(), .. Statuses(), .. AnswerHeaders(), .. AnswerBodies()];

    private static IEnumerable<ComparedRequest> Methods()
    {
        foreach (var method in new[] { "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "PROPFIND",
            "PURGE", "M-SEARCH", "get", "G@T", new string('A', 40) })
            yield return new($"method {method}", $"{method} / HTTP/1.1\r\n{Close}\r\n", Ok);
        yield return Sent("CONNECT", $"CONNECT {Host}:80 HTTP/1.1\r\n{Close}\r\n");
        yield return Sent("GET with a body", $"GET / HTTP/1.1\r\n{Close}Content-Length: 3\r\n\r\nabc");
        yield return Sent("DELETE with a body", $"DELETE /a HTTP/1.1\r\n{Close}Content-Length: 3\r\n\r\nabc");
        yield return Sent("no method", $" / HTTP/1.1\r\n{Close}\r\n");
    }

    private static IEnumerable<ComparedRequest> Targets()
    {
        foreach (var target in new[] { "/a%2Fb", "/%41%7e", "/%E4", "/\u00e4\u00ff", "/a//b", "//a", "/a/./b",
            "/a/../b", "/../a", "/a/%2e%2e/b", "/%", "/%zz", "/%00", "/a;b=c", "/a+b", "/a|{}\"<>^`", "/a\\b",
            "/~a'()*!$&,@:", "/a#b", "/a/", "a", "*", $"http://{Host}/a%2Fb", $"http://{Host}", $"http://{Host}?a",
            $"HTTP://{Host}:80/a", $"https://{Host}/", "ftp://shop.test/", "http:///a", "/a b", "/a\tb", "/a\u0001b",
            "/a\u007fb", "" })
            yield return Get($"target {target}", target);
        yield return Get("target of 8000 bytes", "/" + new string('a', 8000));
        yield return Get("target of 20000 bytes", "/" + new string('a', 20_000));
        yield return Sent("OPTIONS *", $"OPTIONS * HTTP/1.1\r\n{Close}\r\n");
    }

    private static IEnumerable<ComparedRequest> Queries()
    {
        foreach (var query in new[] { "?", "?a=%41&b=%2f", "?\u00fc", "??a", "?a=1&a=2", "?a=/../b", "?%", "?a=+%20",
            "?a=b#c", "?a=[]{}|" })
            yield return Get($"query {query}", "/a" + query);
    }

    private static IEnumerable<ComparedRequest> Names()
    {
        foreach (var name in new[] { "x-lower", "X-UPPER", "X_Under", "X.Dot", "X1", "1", "X!#$%&'*+^`|~", "X@Y", "X Y",
            "X\u00e4", "" })
            yield return Header($"header name {name}", $"{name}: a");
        yield return Header("space before the colon", "X-A : a");
        yield return Header("space before the name", " X-A: a");
        yield return Header("header without a colon", "X-A");
        yield return Header("200 headers", string.Join("\r\n", Enumerable.Range(0, 200).Select(i => $"X-{i}: {i}")));
    }

    private static IEnumerable<ComparedRequest> Values()
    {
        foreach (var (name, value) in new[] { ("empty", ""), ("spaces at both ends", "  a  "), ("tabs", "\ta\tb\t"),
            ("spaces between", "a   b"), ("non-ASCII bytes", "\u00e4\u00ff"), ("quotes", "\"a, b\"; c=\"\\\"\""),
            ("a control byte", "a\u0001b"), ("a zero byte", "a\0b"), ("a bare CR", "a\rb"), ("a bare LF", "a\nX-B: b"),
            ("a folded line", "a\r\n b"), ("8000 bytes", new string('a', 8000)),
            ("70000 bytes", new string('a', 70_000)) })
            yield return Header($"header value with {name}", $"X-A:{value}");
        yield return Header("repeated headers", "X-A: 1\r\nX-B: 2\r\nX-A: 3");
        yield return Header("one cookie", "Cookie: a=b; c=\"d e\"");
        yield return Header("repeated cookies", "Cookie: a=b\r\nCookie: c=d");
        yield return Header("90 cookies", string.Join(
            "\r\n", Enumerable.Range(0, 90).Select(i => $"Cookie: c{i}={i}")));
        foreach (var line in new[] { "Range: bytes=0-3,9-", "If-Range: \"a\"", "If-None-Match: W/\"a\", \"b\"",
            "If-Modified-Since: Tue, 01 Jan 2030 00:00:00 GMT", "If-Match: *", "If-Unmodified-Since: yesterday",
            "Accept-Encoding: gzip, br", "Authorization: Basic YTpi", "Referer: http://a.test/?b", "Content-Type: a/b",
            "Cache-Control: no-cache", "User-Agent: a (b)", "Origin: null", "Max-Forwards: 0", "Via: 1.1 a" })
            yield return Header(line.Split(':')[0], line);
    }

    private static IEnumerable<ComparedRequest> HopByHop()
    {
        foreach (var line in new[] { "Keep-Alive: 300", "TE: trailers", "Proxy-Connection: close", "Upgrade: websocket",
            "Trailer: X-A", "Proxy-Authorization: Basic YTpi", "X-Forwarded-For: 192.0.2.1", "X-Forwarded-Proto: https",
            "X-Forwarded-Host: a.test", "X-Forwarded-Port: 1", "X-Real-IP: 192.0.2.1", "Forwarded: for=192.0.2.1",
            "X_Forwarded_For: 192.0.2.1", "HTTP2-Settings: AAAA" })
            yield return Header(line.Split(':')[0], line);
        yield return Sent("header that Connection names",
            $"GET / HTTP/1.1\r\n{Open}Connection: close, X-A\r\nX-A: a\r\n\r\n");
        yield return Sent("Connection names Host", $"GET / HTTP/1.1\r\n{Open}Connection: close, Host\r\n\r\n");
    }

    private static IEnumerable<ComparedRequest> Hosts()
    {
        foreach (var host in new[] { Host.ToUpperInvariant(), Host + ":80", Host + ":", Host + ".", "other.test", "",
            "a b", "a/b", "a@" + Host, "[::1]", "[::1]:80", "127.0.0.1", "\u00e4.test", Host + ":x" })
            yield return Sent($"host {host}", $"GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        yield return Sent("no host", "GET / HTTP/1.1\r\nConnection: close\r\n\r\n");
        yield return Header("two hosts", $"Host: {Host}");
        yield return Sent("URL for another host than Host",
            $"GET http://{Host}/ HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n");
    }

    private static IEnumerable<ComparedRequest> Lengths()
    {
        foreach (var length in new[] { "3", "0", "03", "+3", "-1", "a", "", "3, 3", "3 3", "0x3",
            "99999999999999999999" })
            yield return Post($"length {length}", $"Content-Length: {length}", length is "0" ? "" : "abc");
        yield return Post("two equal lengths", "Content-Length: 3\r\nContent-Length: 3", "abc");
        yield return Post("two lengths", "Content-Length: 3\r\nContent-Length: 4", "abcd");
        yield return Post("binary body", "Content-Length: 6", "\0\r\n\u00ff\u0080\n");
        yield return Post("body of 300000 bytes", "Content-Length: 300000", new string('a', 300_000));
        yield return Post("length and chunks", "Content-Length: 3\r\nTransfer-Encoding: chunked", "0\r\n\r\n");
        yield return Post("body after 100 Continue", "Expect: 100-continue\r\nContent-Length: 3", "abc");
        yield return Post("another expectation", "Expect: a\r\nContent-Length: 3", "abc");
    }

    private static IEnumerable<ComparedRequest> Chunks()
    {
        foreach (var (name, body) in new[] { ("one chunk", "3\r\nabc\r\n0\r\n\r\n"), ("no chunk", "0\r\n\r\n"),
            ("three chunks", "1\r\na\r\n2\r\nbc\r\n0A\r\n0123456789\r\n0\r\n\r\n"),
            ("an extension", "3;a=\"b\"\r\nabc\r\n0\r\n\r\n"),
            ("trailers", "3\r\nabc\r\n0\r\nX-A: a\r\nX-B: b\r\n\r\n"),
            ("leading zeros", "0003\r\nabc\r\n000\r\n\r\n") })
            yield return Post($"chunked body with {name}", "Transfer-Encoding: chunked", body);
        foreach (var (name, body) in new[] { ("a bad size", "z\r\nabc\r\n0\r\n\r\n"),
            ("a size with 0x", "0x3\r\nabc\r\n0\r\n\r\n"), ("a negative size", "-3\r\nabc\r\n0\r\n\r\n"),
            ("a huge size", "fffffffffffffffff\r\nabc\r\n0\r\n\r\n"), ("more than its size", "2\r\nabc\r\n0\r\n\r\n"),
            ("bare LF", "3\nabc\n0\n\n"), ("a space after the size", "3 \r\nabc\r\n0\r\n\r\n"),
            ("no size", "\r\nabc\r\n0\r\n\r\n"),
            ("a bad size after 200000 bytes", $"30d40\r\n{new string('a', 200_000)}\r\nz\r\n") })
            yield return Post($"chunked body with {name}", "Transfer-Encoding: chunked", body) with
            {
                IsForClientOnly = true,
            };
        foreach (var encoding in new[] { "Chunked", "gzip, chunked", "chunked, gzip", "identity", "gzip",
            "chunked, chunked", "xchunked", "\u000bchunked" })
            yield return Post($"transfer encoding {encoding}", $"Transfer-Encoding: {encoding}", "3\r\nabc\r\n0\r\n\r\n");
        yield return Post(
            "two transfer encodings", "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked",
            "3\r\nabc\r\n0\r\n\r\n");
    }

    private static IEnumerable<ComparedRequest> Versions()
    {
        foreach (var version in new[] { "HTTP/1.0", "HTTP/1.2", "HTTP/2.0", "HTTP/1.10", "http/1.1", "HTTP/1",
            "HTTP/01.1", "HTTP/0.9" })
            yield return Sent($"version {version}", $"GET / {version}\r\n{Close}\r\n");
        yield return Sent("HTTP/0.9", "GET /\r\n");
        yield return Sent("HTTP/1.0 without a host", "GET / HTTP/1.0\r\n\r\n");
        yield return Sent("HTTP/1.0 that stays open", $"GET / HTTP/1.0\r\n{Open}Connection: keep-alive\r\n\r\n{Next}");
        yield return Sent("HTTP/1.0 with a body", $"POST / HTTP/1.0\r\n{Open}Content-Length: 3\r\n\r\nabc");
        yield return Sent("HTTP/1.0 with chunks",
            $"POST / HTTP/1.0\r\n{Open}Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n");
        yield return new(
            "chunked answer for HTTP/1.0", $"GET / HTTP/1.0\r\n{Open}\r\n",
            Answer("200 OK", "Transfer-Encoding: chunked", "2\r\nok\r\n0\r\n\r\n"));
        yield return Sent("lines that end with LF", $"GET / HTTP/1.1\nHost: {Host}\nConnection: close\n\n");
        yield return Sent("empty lines before the request", $"\r\n\r\nGET / HTTP/1.1\r\n{Close}\r\n");
        yield return Sent("two spaces in the first line", $"GET  /  HTTP/1.1\r\n{Close}\r\n");
    }

    private static IEnumerable<ComparedRequest> Connections()
    {
        yield return Sent("two requests", $"GET / HTTP/1.1\r\n{Open}\r\n{Next}");
        yield return Sent("two requests, the first with a body",
            $"POST / HTTP/1.1\r\n{Open}Content-Length: 3\r\n\r\nabc{Next}");
        yield return Sent(
            "two requests, the first in chunks",
            $"POST / HTTP/1.1\r\n{Open}Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n{Next}");
        yield return Sent("two requests, the first a HEAD", $"HEAD / HTTP/1.1\r\n{Open}\r\n{Next}");
        yield return Sent("three requests", $"GET /a HTTP/1.1\r\n{Open}\r\nGET /b HTTP/1.1\r\n{Open}\r\n{Next}");
        yield return Sent("request after Connection: close", $"GET / HTTP/1.1\r\n{Close}\r\n{Next}");
        yield return Sent("request after Connection: Close, a",
            $"GET / HTTP/1.1\r\n{Open}Connection: Close, a\r\n\r\n{Next}");
        var upgrade = $"GET /ws HTTP/1.1\r\n{Open}Connection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n"
            + "Sec-WebSocket-Key: a\r\n\r\n";
        yield return new(
            "upgrade", upgrade,
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n\0hello")
        {
            Closes = true,
        };
        yield return Sent("upgrade that the replica ignores", upgrade + Next);
        yield return Sent(
            "upgrade to h2c",
            $"GET / HTTP/1.1\r\n{Open}Connection: Upgrade, HTTP2-Settings, close\r\nUpgrade: h2c\r\n"
                + "HTTP2-Settings: AAAA\r\n\r\n");
    }

    private static IEnumerable<ComparedRequest> Statuses()
    {
        foreach (var status in new[] { "201 Created", "206 Partial Content", "299 ", "299", "200 \u00e4",
            "301 Moved Permanently", "401 Unauthorized", "404 Not Found", "413 Content Too Large",
            "416 Range Not Satisfiable", "418 I'm a teapot", "500 Internal Server Error", "502 Bad Gateway",
            "503 Service Unavailable", "599 a", "999 a" })
            yield return Answered($"status {status}", status, "Content-Length: 2", "ok");
        yield return Answered("204", "204 No Content", "X-A: a", "");
        yield return Answered("304", "304 Not Modified", "ETag: \"a\"", "");
        yield return Answered("304 with a length", "304 Not Modified", "Content-Length: 5", "");
        yield return Answered("205", "205 Reset Content", "Content-Length: 0", "");
        var early = Ok.Replace("200 OK", "413 Too Much", StringComparison.Ordinal);
        yield return Post("answer before the body", "Content-Length: 3", "abc") with
        {
            Answer = early,
            IsEarly = true,
            IsForClientOnly = true,
        };
        yield return Plain("100 without being asked", "HTTP/1.1 100 Continue\r\n\r\n" + Ok);
        yield return Plain("103", "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" + Ok);
        yield return Plain("101 without being asked", "HTTP/1.1 101 Switching Protocols\r\nUpgrade: a\r\n\r\n");
        yield return Plain("no answer", "");
        yield return Plain("answer that is no HTTP", "hello\r\n\r\n");
        yield return Plain("head that breaks off", "HTTP/1.1 200 OK\r\nServer: re");
        yield return Plain("HTTP/1.0 answer", Ok.Replace("HTTP/1.1", "HTTP/1.0", StringComparison.Ordinal));
    }

    private static IEnumerable<ComparedRequest> AnswerHeaders()
    {
        foreach (var line in new[] { "Set-Cookie: a=b; Path=/\r\nSet-Cookie: c=d", "x-a:a  b", "X_A: a", "X.A: a",
            "X-A: \u00e4\u00ff", "X-A:", "Connection: X-B\r\nX-B: b", "Keep-Alive: timeout=5", "Upgrade: h2c",
            "Proxy-Authenticate: Basic", "Location: /a%2F", "Location: http://a.test/", "Refresh: 5; url=/a",
            "X-Accel-Buffering: no", "X-Accel-Expires: 5", "X-Pad: a", "Content-Type: a/b; charset=x",
            "Content-Encoding: gzip", "Last-Modified: yesterday", "ETag: W/\"a\"", "Accept-Ranges: none", "Vary: *",
            "Alt-Svc: clear", "Trailer: X-A", "WWW-Authenticate: Basic\r\nWWW-Authenticate: Digest",
            "Cache-Control: a\r\nCache-Control: b" })
            yield return Answered($"answer with {line.Split("\r\n")[0]}", "200 OK", $"{line}\r\nContent-Length: 2", "ok");
        yield return Answered("answer with 10000 bytes of headers", "200 OK",
            $"X-A: {new string('a', 10_000)}\r\nContent-Length: 2", "ok");
        yield return Answered("answer with a folded header", "200 OK", "X-A: a\r\n b\r\nContent-Length: 2", "ok");
    }

    private static IEnumerable<ComparedRequest> AnswerBodies()
    {
        yield return Answered("answer without a length", "200 OK", "X-A: a", "ok\0\u00ff") with { Closes = true };
        yield return Cut("answer without a length on an open connection", "X-A: a", "ok");
        yield return Kept("chunked answer", "Transfer-Encoding: chunked", "2\r\nok\r\n1;a=b\r\n!\r\n0\r\n\r\n");
        yield return Kept("chunked answer with trailers", "Transfer-Encoding: chunked",
            "2\r\nok\r\n0\r\nX-A: a\r\n\r\n");
        yield return Cut("chunked answer that breaks off", "Transfer-Encoding: chunked", "2\r\nok\r\n5\r\na");
        yield return Cut("chunked answer with a bad size", "Transfer-Encoding: chunked", "z\r\nok\r\n0\r\n\r\n");
        yield return Cut("answer that breaks off", "Content-Length: 9", "ok");
        yield return Kept("answer of 1 MB", "Content-Length: 1000000", new string('a', 1_000_000));
        yield return Kept("empty answer", "Content-Length: 0", "");
        yield return Cut("answer with two lengths", "Content-Length: 2\r\nContent-Length: 3", "ok!");
        yield return Cut("answer with two equal lengths", "Content-Length: 2\r\nContent-Length: 2", "ok");
        yield return Cut("answer with a bad length", "Content-Length: a", "ok");
        yield return Cut("answer with length and chunks", "Content-Length: 2\r\nTransfer-Encoding: chunked",
            "2\r\nok\r\n0\r\n\r\n");
        yield return new("HEAD with a length", $"HEAD / HTTP/1.1\r\n{Open}\r\n{Next}",
            Answer("200 OK", "Content-Length: 99", ""));
        yield return new("HEAD with chunks", $"HEAD / HTTP/1.1\r\n{Open}\r\n{Next}",
            Answer("200 OK", "Transfer-Encoding: chunked", ""));
        yield return new("HEAD without a length", $"HEAD / HTTP/1.1\r\n{Open}\r\n{Next}",
            Answer("200 OK", "X-A: a", ""));
    }

    private static string Answer(string status, string headers, string body) =>
        $"HTTP/1.1 {status}\r\n{Origin}{headers}\r\n\r\n{body}";

    private static ComparedRequest Sent(string name, string text) => new(name, text, Ok);

    private static ComparedRequest Get(string name, string target) =>
        Sent(name, $"GET {target} HTTP/1.1\r\n{Close}\r\n");

    private static ComparedRequest Header(string name, string line) =>
        Sent(name, $"GET / HTTP/1.1\r\n{Close}{line}\r\n\r\n");

    private static ComparedRequest Post(string name, string headers, string body) =>
        Sent(name, $"POST / HTTP/1.1\r\n{Close}{headers}\r\n\r\n{body}");

    /// <summary>A response after which the replica closes the connection.</summary>
    private static ComparedRequest Plain(string name, string answer) =>
        new(name, $"GET / HTTP/1.1\r\n{Close}\r\n", answer) { Closes = true };

    private static ComparedRequest Answered(string name, string status, string headers, string body) =>
        new(name, $"GET / HTTP/1.1\r\n{Close}\r\n", Answer(status, headers, body));

    /// <summary>
    /// A response that another request follows. It shows whether the client can find the response's end.
    /// </summary>
    private static ComparedRequest Kept(string name, string headers, string body) =>
        new(name, $"GET / HTTP/1.1\r\n{Open}\r\n{Next}", Answer("200 OK", headers, body));

    /// <summary>The same, but the replica closes the connection.</summary>
    private static ComparedRequest Cut(string name, string headers, string body) =>
        Kept(name, headers, body) with { Closes = true };
}
