using System.Text;
using CsCheck;
using Orchestrator.Http;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Parses the headers of requests and responses, and the length of their bodies.</summary>
public sealed class HeadParserTests
{
    private static readonly string[] s_parts =
    [
        "GET ", "POST ", "/", "%", "..", " HTTP/1.1", "\r\n", "\n", "\r", ":", " ", "Host: a", "Content-Length: ", "7",
            "\0", "\u00e9", "http://", "[",
    ];

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nContent-Length: 3\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\nContent-Length: 3\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 3, 3\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nContent-Length: +3\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nContent-Length: -3\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nContent-Length:\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999999999999999\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: xchunked\r\n\r\n", 501)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked, chunked\r\n\r\n", 501)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.0\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nContent-Length : 3\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\n Content-Length: 3\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nX: a\rb\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nX: a\0b\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\n: b\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nno colon\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\n\r\n", 400)]
    [InlineData("GET /a b HTTP/1.1\r\nHost: a\r\n\r\n", 400)]
    [InlineData("GET / HTTP/2.0\r\nHost: a\r\n\r\n", 400)]
    [InlineData("GET /\r\n\r\n", 400)]
    [InlineData("GET x HTTP/1.1\r\nHost: a\r\n\r\n", 400)]
    [InlineData("GET / HTTP/1.1\r\nHost: a/b\r\n\r\n", 400)]
    [InlineData("CONNECT a:443 HTTP/1.1\r\nHost: a\r\n\r\n", 405)]
    public void A_request_that_programs_could_understand_differently_is_refused(string text, int status) =>
        Assert.Equal(status, Begin(text, out _));

    [Theory]
    [InlineData("\r\nGET /a%2Fb?c=%41#d HTTP/1.1\r\nhOST: Shop.example.com:8080\r\n\r\n", "Shop.example.com", "/a%2Fb",
        "/a%2Fb?c=%41#d")]
    [InlineData("GET /\u00e4 HTTP/1.1\nHost:a\n\n", "a", "/\u00e4", "/\u00e4")]
    [InlineData("GET http://b:1/x?y HTTP/1.1\r\nHost: a\r\n\r\n", "b", "/x", "/x?y")]
    [InlineData("GET http://b HTTP/1.1\r\nHost: a\r\n\r\n", "b", "/", "")]
    [InlineData("GET /a/./b/../c/%2e%2e/%64 HTTP/1.1\r\nHost: [::1]:80\r\n\r\n", "[::1]", "/a/d",
        "/a/./b/../c/%2e%2e/%64")]
    [InlineData("GET /../../x/.. HTTP/1.0\r\n\r\n", "", "/", "/../../x/..")]
    [InlineData("OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n", "a", "/", "*")]
    public void A_sound_request_keeps_its_target_and_is_compared_by_its_path(string text, string host, string path,
        string target)
    {
        Assert.Equal(0, Begin(text, out var request));

        Assert.Equal((host, path), (request.Host.ToString(), request.Path.ToString()));
        Assert.Equal(target, Encoding.Latin1.GetString(request.Target));
    }

    [Fact]
    public void A_head_that_arrives_in_two_pieces_is_incomplete_before_its_last_byte()
    {
        var bytes = Encoding.Latin1.GetBytes("POST /a HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n");
        for (var length = 0; length < bytes.Length; length++)
            Assert.Equal(HeadState.Incomplete, HeadParser.ParseRequest(new MessageHead(), bytes, 0, length));
        Assert.Equal(HeadState.Complete, HeadParser.ParseRequest(new MessageHead(), bytes, 0, bytes.Length));
    }

    [Fact]
    public void Any_bytes_are_understood_or_refused() =>
        Gen.Int[0, s_parts.Length - 1].Select(i => s_parts[i])
            .List[0, 30].Seeded().Sample(
                parts =>
                {
                    var bytes = Encoding.Latin1.GetBytes(string.Concat(parts));
                    var request = new Request();
                    if (HeadParser.ParseRequest(request.Head, bytes, 0, bytes.Length) == HeadState.Complete)
                        Assert.InRange(request.Begin(new HttpSettings()), 0, 599);
                    Assert.InRange(request.Head.End, 0, bytes.Length);
                },
                iter: 20_000);

    private static int Begin(string text, out Request request)
    {
        request = new Request();
        var bytes = Encoding.Latin1.GetBytes(text);
        var state = HeadParser.ParseRequest(request.Head, bytes, 0, bytes.Length);
        Assert.NotEqual(HeadState.Incomplete, state);
        var status = state == HeadState.Bad ? 400 : request.Begin(new HttpSettings());
        Assert.Equal(status > 0, request.Head.Error.Length > 0);
        return status;
    }
}
