namespace Orchestrator.Tests.Http;

/// <summary>All accepted differences between nginx and the node.</summary>
internal static class KnownDifferences
{
    private const string Passes = "Requests pass as they are, and the replica judges them.",
        Names = "The standard allows these names, and applications use them.",
        Strict = "Programs understand such a request in different ways, so it is refused.",
        Hop = "The header concerns one connection alone.",
        Url = "The host of a whole URL counts more than the Host header.",
        Origin = "A client cannot be trusted to say where its request comes from.",
        Chunks = "A body stays in chunks, so that trailers pass and nothing waits for its end.",
        Lengths = "Programs could disagree on where such an answer ends.";

    public static IReadOnlyList<KnownDifference> All { get; } = [
        new("method TRACE", "client: 405 by the proxy", "replica: TRACE / HTTP/1.1\nclient: HTTP/1.1 200 OK", Passes),
        new("method get", "client: 400 by the proxy", "replica: get / HTTP/1.1\nclient: HTTP/1.1 200 OK", Passes),
        new(
            "CONNECT", "client: 400 by the proxy", "client: 405 by the proxy",
            "CONNECT is a proper method that the node does not support, which 405 says."),
        new("target /../a", "client: 400 by the proxy", "replica: GET /../a HTTP/1.1\nclient: HTTP/1.1 200 OK", Passes),
        new("target /%", "client: 400 by the proxy", "replica: GET /% HTTP/1.1\nclient: HTTP/1.1 200 OK", Passes),
        new("target /%zz", "client: 400 by the proxy", "replica: GET /%zz HTTP/1.1\nclient: HTTP/1.1 200 OK", Passes),
        new("target /%00", "client: 400 by the proxy", "replica: GET /%00 HTTP/1.1\nclient: HTTP/1.1 200 OK", Passes),
        new(
            "target *", "client: 400 by the proxy", "replica: GET * HTTP/1.1\nclient: HTTP/1.1 200 OK",
            "A request that asks about the whole server has this target, and replicas may answer it."),
        new(
            "target HTTP://shop.test:80/a", "replica: host: shop.test\nreplica: x-forwarded-host: shop.test",
            "replica: host: shop.test:80\nreplica: x-forwarded-host: shop.test:80", Url),
        new(
            "target ftp://shop.test/", "replica: GET / HTTP/1.1\nclient: HTTP/1.1 200 OK", "client: 400 by the proxy",
            "Replicas speak only HTTP, so a URL of another scheme is a mistake of the client."),
        new(
            "OPTIONS *", "client: 400 by the proxy", "replica: OPTIONS * HTTP/1.1\nclient: HTTP/1.1 200 OK",
            "A request that asks about the whole server has this target, and replicas may answer it."),
        new("header name X_Under", "", "replica: x_under: a", Names),
        new("header name X.Dot", "", "replica: x.dot: a", Names),
        new("header name X!#$%&'*+^`|~", "", "replica: x!#$%&'*+^`|~: a", Names),
        new("header name X@Y", "replica: GET / HTTP/1.1\nclient: HTTP/1.1 200 OK", "client: 400 by the proxy", Strict),
        new(
            "header name X\u00e4", "replica: GET / HTTP/1.1\nclient: HTTP/1.1 200 OK", "client: 400 by the proxy",
            Strict),
        new(
            "header without a colon", "replica: GET / HTTP/1.1\nclient: HTTP/1.1 200 OK", "client: 400 by the proxy",
            Strict),
        new(
            "header value with 70000 bytes", "client: 400 by the proxy", "client: 431 by the proxy",
            "The status 431 tells the client that its headers are too long."),
        new("Proxy-Connection", "replica: proxy-connection: close", "", Hop),
        new("Upgrade", "replica: connection: Upgrade\nreplica: upgrade: websocket", "", Hop),
        new("X-Forwarded-Port", "replica: x-forwarded-port: 1", "", Origin),
        new("X-Real-IP", "replica: x-real-ip: 192.0.2.1", "", Origin),
        new("Forwarded", "replica: forwarded: for=192.0.2.1", "", Origin),
        new("HTTP2-Settings", "replica: http2-settings: AAAA", "", Hop),
        new("header that Connection names", "replica: x-a: a", "", Hop),
        new(
            "host ", "client: 400 by the proxy", "client: 404 by the proxy",
            "HTTP allows an empty host. No route has it."),
        new(
            "host a@shop.test", "client: 404 by the proxy", "client: 400 by the proxy",
            "A host has no user name, so nobody can say which host is meant."),
        new(
            "URL for another host than Host", "replica: host: a.test\nreplica: x-forwarded-host: a.test",
            "replica: host: shop.test\nreplica: x-forwarded-host: shop.test", Url),
        new("length 03", "replica: content-length: 3", "replica: content-length: 03", "Headers pass byte for byte."),
        new(
            "body after 100 Continue", "client: HTTP/1.1 100 Continue", "replica: expect: 100-continue",
            "The replica decides whether it wants the body, so it gets the expectation."),
        new(
            "another expectation", "", "replica: expect: a",
            "The replica decides whether it wants the body, so it gets the expectation."),
        new("chunked body with one chunk", "replica: content-length: 3", "replica: transfer-encoding: chunked", Chunks),
        new("chunked body with no chunk", "replica: content-length: 0", "replica: transfer-encoding: chunked", Chunks),
        new(
            "chunked body with three chunks", "replica: content-length: 13", "replica: transfer-encoding: chunked",
            Chunks),
        new(
            "chunked body with an extension", "replica: content-length: 3", "replica: transfer-encoding: chunked",
            Chunks),
        new(
            "chunked body with trailers", "replica: content-length: 3",
            "replica: transfer-encoding: chunked\nreplica: trailer X-A: a\nreplica: trailer X-B: b", Chunks),
        new(
            "chunked body with leading zeros", "replica: content-length: 3", "replica: transfer-encoding: chunked",
            Chunks),
        new("chunked body with bare LF", "client: HTTP/1.1 200 OK", "client: 400 by the proxy", Strict),
        new("transfer encoding Chunked", "replica: content-length: 3", "replica: transfer-encoding: Chunked", Chunks),
        new(
            "version HTTP/2.0", "client: 505 by the proxy", "client: 400 by the proxy",
            "The node refuses all versions but HTTP/1 as it refuses any first line that it does not know."),
        new(
            "version HTTP/1.10", "replica: GET / HTTP/1.1\nclient: HTTP/1.1 200 OK", "client: 400 by the proxy",
            Strict),
        new(
            "HTTP/0.9", "", "client: 400 by the proxy",
            "No client speaks HTTP/0.9 any more. nginx answers it without a head."),
        new(
            "two spaces in the first line", "replica: GET / HTTP/1.1\nclient: HTTP/1.1 200 OK",
            "client: 400 by the proxy", Strict),
        new(
            "two requests, the first in chunks", "replica: content-length: 3", "replica: transfer-encoding: chunked",
            Chunks),
        new(
            "upgrade", "client: connection: upgrade", "client: connection: Upgrade",
            "The replica's own header passes."),
        new(
            "upgrade to h2c", "replica: connection: Upgrade\nreplica: http2-settings: AAAA\nreplica: upgrade: h2c", "",
            "Replicas are not asked for HTTP/2 in this way, because the node would not understand what follows."),
        new(
            "status 299", "client: HTTP/1.1 299", "client: HTTP/1.1 299 ",
            "The standard demands the space before an empty reason."),
        new(
            "100 without being asked", "client: HTTP/1.1 100 Continue", "",
            "Clients that did not ask for this answer may take it for the last one."),
        new(
            "103", "client: connection: close\nclient: link: </a>\nclient: HTTP/1.1 200 OK",
            "client: link: </a>\nclient: HTTP/1.1 200 OK\nclient: connection: close",
            "nginx takes the hints for the answer, and the answer for its body."),
        new(
            "101 without being asked", "client: HTTP/1.1 101 Switching Protocols", "client: 502 by the proxy",
            "A replica must not change the protocol unless the client asked for that."),
        new(
            "no answer", "", "replica: GET / HTTP/1.1\nreplica: GET / HTTP/1.1",
            "A GET changes nothing, so it is sent again when the connection ends without an answer."),
        new(
            "answer that is no HTTP", "", "client: 502 by the proxy",
            "An answer without a head cannot be told from a broken one."),
        new("answer with Connection: X-B", "client: x-b: b", "", Hop),
        new(
            "answer with X-Accel-Buffering: no", "", "client: x-accel-buffering: no",
            "These headers are for nginx alone."),
        new("answer with X-Accel-Expires: 5", "", "client: x-accel-expires: 5", "These headers are for nginx alone."),
        new("answer with X-Pad: a", "", "client: x-pad: a", "These headers are for nginx alone."),
        new(
            "answer with 10000 bytes of headers", "client: 502 by the proxy", "client: HTTP/1.1 200 OK",
            "Large headers, such as those with many cookies, are no error."),
        new("chunked answer with trailers", "", "client: trailer X-A: a", "gRPC and checksums need trailers."),
        new(
            "chunked answer with a bad size", "",
            "client: HTTP/1.1 200 OK\nclient: date: Tue, 01 Jan 2030 00:00:00 GMT\nclient: server: replica\n"
                + "client: transfer-encoding: chunked\nclient: body \nclient: the body breaks off",
            "The head has been sent when the error is found. The client sees that the body breaks off."),
        new("answer with two lengths", "client: HTTP/1.1 200 OK", "client: 502 by the proxy", Lengths),
        new("answer with two equal lengths", "client: HTTP/1.1 200 OK", "client: 502 by the proxy", Lengths),
        new("answer with a bad length", "client: HTTP/1.1 200 OK", "client: 502 by the proxy", Lengths),
        new("answer with length and chunks", "client: HTTP/1.1 200 OK", "client: 502 by the proxy", Lengths),
    ];
}
