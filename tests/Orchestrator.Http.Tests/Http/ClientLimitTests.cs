using System.Net;
using System.Security.Authentication;
using Microsoft.AspNetCore.Http;
using Orchestrator.Http;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Tests the limits on a node's clients and on their requests, and the responses to refused
/// requests.</summary>
public sealed class ClientLimitTests
{
    private const string Host = "Host: shop.example.com\r\n";

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: shop.example.com\r\nBad name: 1\r\n\r\n", 400, "a header has an invalid name",
        "GET / HTTP/1.1")]
    [InlineData("nonsense\r\n\r\n", 400, "the first line is not a request of HTTP/1", "nonsense")]
    [InlineData("GET /LONG HTTP/1.1\r\nHost: shop.example.com\r\n\r\n", 414, "the address is too long", "GET /aaa")]
    [InlineData("GET /short HTTP/1.1\r\nX: LONGLONGLONGLONGLONG\r\n\r\n", 431, "the headers are too long",
        "GET /short HTTP/1.1")]
    public async Task A_refused_request_learns_why_and_is_in_the_log(string request, int status, string reason,
        string line)
    {
        await using var node = new TestIngress();
        await node.SetAsync(node.Service("web", "shop.example.com"));
        using var client = await node.ConnectAsync();

        var answer = await client.AskAsync(request.Replace("LONG", new string('a', 20_000), StringComparison.Ordinal));

        Assert.StartsWith($"HTTP/1.1 {status} ", answer, StringComparison.Ordinal);
        Assert.EndsWith($"\r\n\r\n{status}: {reason}\n", answer, StringComparison.Ordinal);
        var logged = (await node.LogAsync(1))[0];
        Assert.Contains($"\"{line}", logged, StringComparison.Ordinal);
        Assert.Contains($"\" {status} ", logged, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_does_not_finish_its_request_is_told_so()
    {
        await using var node = new TestIngress(settings: new HttpSettings { HeadTimeout = TimeSpan.FromMilliseconds(100) });
        await node.SetAsync(node.Service("web", "shop.example.com"));
        using var client = await node.ConnectAsync();

        Assert.StartsWith("HTTP/1.1 408 ", await client.AskAsync("GET / HTTP/1.1\r\nHost"), StringComparison.Ordinal);
        Assert.Contains("\" 408 ", (await node.LogAsync(1))[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_process_that_is_replaced_answers_a_request_that_was_on_its_way()
    {
        await using var node = new TestIngress();
        await node.SetAsync(node.Service("web", "shop.example.com", await node.RunAsync(_ => Task.CompletedTask)));
        using var client = await node.ConnectAsync();
        await client.WriteAsync($"GET / HTTP/1.1\r\n{Host}\r\n");
        await client.ReadHeadAsync();
        var rounds = 0;
        TimeSpan CountRound() => TimeSpan.FromMinutes(Interlocked.Increment(ref rounds));

        var ending = node.Ingress.EndAsync(CountRound);
        await Wait.UntilAsync(() => Volatile.Read(ref rounds) > 3 || ending.IsCompleted);
        var answer = await client.AskAsync($"GET / HTTP/1.1\r\n{Host}\r\n");

        Assert.StartsWith("HTTP/1.1 200 ", answer, StringComparison.Ordinal);
        Assert.Contains("Connection: close", answer, StringComparison.OrdinalIgnoreCase);
        await ending;
    }

    [Fact]
    public async Task Idle_connections_make_room_for_new_ones()
    {
        await using var node = new TestIngress(settings: new HttpSettings { ConnectionsMax = 3 });
        await node.SetAsync(node.Service("web", "shop.example.com"));
        using var first = await node.ConnectAsync();
        for (var i = 0; i < 5; i++)
        {
            using var client = await node.ConnectAsync();
            await client.WriteAsync($"GET / HTTP/1.1\r\n{Host}\r\n");
            Assert.StartsWith("HTTP/1.1 503 ", await client.ReadHeadAsync(), StringComparison.Ordinal);
        }
        for (var i = 0; i < 3; i++)
            await node.ConnectAsync();

        // The connection may end by a reset, because no request was open.
        if (await Record.ExceptionAsync(async () => Assert.Equal("", await first.ReadToEndAsync())) is { } error)
            Assert.IsType<IOException>(error);
    }

    [Fact]
    public async Task Over_HTTP2_many_cookies_pass_and_a_long_address_is_refused_with_a_reason()
    {
        await using var node = new TestIngress();
        var web = await node.RunAsync(c => c.Response.WriteAsync($"{c.Request.Headers.Cookie}"));
        await node.SetAsync(node.WithTls(node.Service("web", "shop.example.com", web)));
        var cookies = Enumerable.Range(0, 300).Select(i => $"name{i}=value").ToArray();
        using var request = Request("/");
        request.Headers.Add("Cookie", cookies);
        using var client = node.Client();

        Assert.Equal(string.Join("; ", cookies),
            await (await client.SendAsync(request,
            TestIngress.Cancellation)).Content.ReadAsStringAsync(TestIngress.Cancellation));
        using var tooLong = Request("/" + new string('a', 20_000));
        var answer = await client.SendAsync(tooLong, TestIngress.Cancellation);
        Assert.Equal((HttpStatusCode.RequestUriTooLong, "414: the address is too long\n"),
            (answer.StatusCode, await answer.Content.ReadAsStringAsync(TestIngress.Cancellation)));
    }

    [Fact]
    public async Task Names_with_other_letters_are_found()
    {
        await using var node = new TestIngress();
        var web = await node.RunAsync(c => c.Response.WriteAsync($"{c.Request.Headers.Host}"));
        await node.SetAsync(node.Service("plain", "xn--bcher-kva.example", web),
            node.WithTls(node.Service("tls", "xn--mnchen-3ya.example", web)));
        var names = new List<string>();

        Assert.Equal("xn--bcher-kva.example",
            await node.Client().GetStringAsync(new Uri("http://b\u00fccher.example/"), TestIngress.Cancellation));
        foreach (var version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get,
                "https://m\u00fcnchen.example/")
            {
                Version = version,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact
            };
            var answer = await node.Client(names).SendAsync(request, TestIngress.Cancellation);
            Assert.Equal("xn--mnchen-3ya.example", await answer.Content.ReadAsStringAsync(TestIngress.Cancellation));
        }
        Assert.Equal(2, names.Count);
    }

    [Fact]
    public async Task An_unknown_name_ends_TLS_with_an_alert_and_is_in_the_log()
    {
        await using var node = new TestIngress();
        await node.SetAsync(node.WithTls(node.Service("web", "shop.example.com")));

        var error = await Assert.ThrowsAnyAsync<AuthenticationException>(() => node.ConnectAsync("other.example.com"));

        Assert.Contains("unrecognized name", $"{error}", StringComparison.OrdinalIgnoreCase);
        Assert.Matches("""^127\.0\.0\.1 .* "-" 421 0 "" "" other\.example\.com - - """, (await node.LogAsync(1))[0]);
    }

    [Theory]
    [InlineData("PROXY TCP4 192.0.2.7 192.0.2.1 5000 80\r\n", "192.0.2.7")]
    [InlineData("PROXY TCP6 2001:db8::7 2001:db8::1 5000 80\r\n", "2001:db8::7")]
    [InlineData("PROXY UNKNOWN\r\n", "1.2.3.4, 127.0.0.1")]
    [InlineData("\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc0\0\x02\x07\xc0\0\x02\x01\0\x01\0\x02", "192.0.2.7")]
    [InlineData("\r\n\r\n\0\r\nQUIT\n\x20\0\0\0", "1.2.3.4, 127.0.0.1")]
    [InlineData("", "1.2.3.4, 127.0.0.1")]
    public async Task A_trusted_proxy_says_who_its_client_is(string beginning, string expected)
    {
        await using var node = new TestIngress(settings: new HttpSettings { TrustedProxies = [IPNetwork.Parse("127.0.0.0/8")], ProxyProtocol = true });
        var web = await node.RunAsync(c =>
            c.Response.WriteAsync($"{c.Request.Headers["X-Forwarded-For"]}|{c.Request.Headers["X-Forwarded-Proto"]}"));
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await node.ConnectAsync();

        var answer = await client.AskAsync(
            $"{beginning}GET / HTTP/1.1\r\n{Host}X-Forwarded-For: 1.2.3.4\r\nX-Forwarded-Proto: https\r\nConnection: close\r\n\r\n");

        Assert.StartsWith(expected.Split(',')[0] + " - - [", (await node.LogAsync(1))[0], StringComparison.Ordinal);
        Assert.Contains($"{expected}|{(expected.Contains(',', StringComparison.Ordinal) ? "https" : "http")}", answer,
            StringComparison.Ordinal);
    }

    private static HttpRequestMessage Request(string path) =>
        new(HttpMethod.Get, "https://shop.example.com" + path)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact
        };
}
