using System.Net;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Requests and responses pass through a node unchanged.</summary>
public sealed class ForwardingTests
{
    private const string Ok = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

    [Fact]
    public async Task Requests_and_answers_arrive_as_they_were_sent()
    {
        await using var node = new TestIngress();
        var seen = "";
        var web = node.Run(async c =>
        {
            seen = await c.ReadHeadAsync() + await c.ReadAsync(3);
            await c.WriteAsync("HTTP/1.1 299 Fine \u00e4\r\nx-CASE: \u00e9\u00ff  b\r\nSet-Cookie: a\r\nSet-Cookie: b\r\nKeep-Alive: 5\r\nContent-Length: 3\r\n\r\n\0\u00ff\n");
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await node.ConnectAsync();

        var answer = await client.AskAsync("POST /a%2Fb/%E4/\u00e4//c/../?x=%41&\u00fc HTTP/1.1\r\nhost: shop.example.com\r\nX-mIxEd:  \u00e9 \t\u00ff\r\n"
            + "Connection: close, X-Hop\r\nX-Hop: 1\r\nContent-Length: 3\r\nX_Forwarded_For: 6.6.6.6\r\n\r\n\r\0\u00ff");

        Assert.Equal("POST /a%2Fb/%E4/\u00e4//c/../?x=%41&\u00fc HTTP/1.1\r\nhost: shop.example.com\r\nX-mIxEd:  \u00e9 \t\u00ff\r\nContent-Length: 3\r\n"
            + "X-Forwarded-For: 127.0.0.1\r\nX-Forwarded-Proto: http\r\nX-Forwarded-Host: shop.example.com\r\n\r\n\r\0\u00ff", seen);
        Assert.Equal("HTTP/1.1 299 Fine \u00e4\r\nx-CASE: \u00e9\u00ff  b\r\nSet-Cookie: a\r\nSet-Cookie: b\r\nContent-Length: 3\r\nConnection: close\r\n\r\n\0\u00ff\n", answer);
    }

    [Theory]
    [InlineData("HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok", "GET")]
    [InlineData("HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok", "POST")]
    [InlineData(Ok, "GET")]
    [InlineData(Ok, "POST")]
    public async Task A_replica_that_closes_after_each_answer_loses_no_request(string answer, string method)
    {
        await using var node = new TestIngress();
        var web = node.Run(async c =>
        {
            await c.ReadHeadAsync();
            await c.WriteAsync(answer);
            // The connection ends a little later than the response.
            await Task.Yield();
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));

        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            using var client = await node.ConnectAsync();
            for (var i = 0; i < 100; i++)
            {
                await client.WriteAsync($"{method} / HTTP/1.1\r\nHost: shop.example.com\r\nContent-Length: 0\r\n\r\n");
                Assert.StartsWith("HTTP/1.1 200 OK\r\n", await client.ReadHeadAsync(), StringComparison.Ordinal);
                Assert.Equal("ok", await client.ReadAsync(2));
            }
        }));
    }

    [Theory]
    [InlineData(401, 100_000)]
    [InlineData(413, 50_000_000)]
    public async Task An_answer_that_comes_before_the_end_of_the_body_reaches_the_client(int status, int length)
    {
        await using var node = new TestIngress();
        var web = node.Run(async c =>
        {
            await c.ReadHeadAsync();
            await c.WriteAsync($"HTTP/1.1 {status} No\r\nContent-Length: 2\r\nConnection: close\r\n\r\nno");
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await node.ConnectAsync();

        await client.WriteAsync($"POST / HTTP/1.1\r\nHost: shop.example.com\r\nContent-Length: {length}\r\n\r\n{new string('a', 50_000)}");

        Assert.StartsWith($"HTTP/1.1 {status} No\r\n", await client.ReadHeadAsync(), StringComparison.Ordinal);
        Assert.Equal("no", await client.ReadAsync(2));
    }

    [Fact]
    public async Task Both_sides_may_speak_at_the_same_time()
    {
        await using var node = new TestIngress();
        var web = node.Run(async c =>
        {
            await c.ReadHeadAsync();
            await c.WriteAsync("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
            for (var chunk = await c.ReadAsync(6); chunk.StartsWith('1'); chunk = await c.ReadAsync(6))
                await c.WriteAsync(chunk);
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await node.ConnectAsync();
        await client.WriteAsync("POST / HTTP/1.1\r\nHost: shop.example.com\r\nTransfer-Encoding: chunked\r\n\r\n");
        await client.ReadHeadAsync();

        foreach (var chunk in new[] { "1\r\na\r\n", "1\r\nb\r\n", "1\r\nc\r\n" })
        {
            await client.WriteAsync(chunk);
            Assert.Equal(chunk, await client.ReadAsync(6));
        }
    }

    [Theory]
    [InlineData("HTTP/1.1", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;x\r\nab\r\n0\r\nSum: 1\r\n\r\n",
        "Transfer-Encoding: chunked\r\n\r\n2;x\r\nab\r\n0\r\nSum: 1\r\n\r\n")]
    [InlineData("HTTP/1.0", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\nSum: 1\r\n\r\n",
        "Connection: close\r\n\r\nab")]
    [InlineData("HTTP/1.1", "HTTP/1.0 200 OK\r\n\r\nab", "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n")]
    [InlineData("HTTP/1.0", "HTTP/1.0 200 OK\r\n\r\nab", "Connection: close\r\n\r\nab")]
    [InlineData("HTTP/1.1", "HTTP/1.1 204 Gone\r\nX: 1\r\n\r\n", "X: 1\r\n\r\n")]
    [InlineData("HTTP/1.1", "HTTP/1.1 304 Same\r\nContent-Length: 7\r\n\r\n", "Content-Length: 7\r\n\r\n")]
    [InlineData("HTTP/1.1", "HTTP/1.1 103 Early Hints\r\nLink: a\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n",
        "Link: a\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")]
    public async Task The_client_learns_where_the_answer_ends(string version, string answer, string expected)
    {
        await using var node = new TestIngress();
        var web = node.Run(async c =>
        {
            await c.ReadHeadAsync();
            await c.WriteAsync(answer);
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await node.ConnectAsync();
        await client.WriteAsync($"GET / {version}\r\nHost: shop.example.com\r\n\r\n");

        await client.ReadToAsync("\r\n");
        Assert.Equal(expected, await client.ReadAsync(expected.Length));
        if (version == "HTTP/1.1")
            await client.WriteAsync("GET / HTTP/1.1\r\nHost: other.example.com\r\n\r\n");
        Assert.StartsWith(version == "HTTP/1.1" ? "HTTP/1.1 404" : "", await client.ReadToAsync("\r\n"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_answer_that_breaks_off_is_not_taken_for_a_whole_one()
    {
        await using var node = new TestIngress();
        var web = node.Run(async c =>
        {
            await c.ReadHeadAsync();
            await c.WriteAsync("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nab");
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));

        await Assert.ThrowsAsync<HttpRequestException>(() =>
            node.Client().GetStringAsync(new Uri("http://shop.example.com/"), TestIngress.Cancellation));
    }

    [Fact]
    public async Task Clients_that_wait_before_they_send_the_body_hear_from_the_replica()
    {
        await using var node = new TestIngress();
        var web = node.Run(async c =>
        {
            Assert.Contains("Expect: 100-continue\r\n", await c.ReadHeadAsync(), StringComparison.Ordinal);
            await c.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n");
            await c.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n" + await c.ReadAsync(3));
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await node.ConnectAsync();
        await client.WriteAsync("POST / HTTP/1.1\r\nHost: shop.example.com\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\n");

        Assert.Equal("HTTP/1.1 100 Continue\r\n\r\n", await client.ReadHeadAsync());
        await client.WriteAsync("abc");
        Assert.EndsWith("\r\n\r\n", await client.ReadHeadAsync(), StringComparison.Ordinal);
        Assert.Equal("abc", await client.ReadAsync(3));
    }

    [Fact]
    public async Task Requests_that_come_together_are_answered_one_after_another()
    {
        await using var node = new TestIngress();
        var web = node.Run(async c =>
        {
            while (await c.ReadHeadAsync() is { Length: > 0 } head)
                await c.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n" + (head.StartsWith("POST",
                    StringComparison.Ordinal) ? (await c.ReadToAsync("0\r\n\r\n"))[3] : head[5]));
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await node.ConnectAsync();
        var host = "Host: shop.example.com\r\n";
        await client.WriteAsync($"GET /a HTTP/1.1\r\n{host}\r\nPOST / HTTP/1.1\r\n{host}Transfer-Encoding: chunked\r\n\r\n1\r\nb");
        await client.ReadHeadAsync();
        Assert.Equal("a", await client.ReadAsync(1));

        await client.WriteAsync($"\r\n0\r\n\r\nGET /c HTTP/1.1\r\n{host}\r\nGET /d HTTP/1.1\r\n{host}\r\n");

        foreach (var expected in "bcd")
        {
            await client.ReadHeadAsync();
            Assert.Equal($"{expected}", await client.ReadAsync(1));
        }
    }

    [Fact]
    public async Task A_client_that_leaves_ends_its_request()
    {
        await using var node = new TestIngress();
        var ended = new TaskCompletionSource();
        var arrived = new TaskCompletionSource();
        var web = node.Run(async c =>
        {
            await c.ReadHeadAsync();
            arrived.SetResult();
            await c.ReadToEndAsync().ContinueWith(_ =>
                ended.SetResult(), TestIngress.Cancellation, TaskContinuationOptions.None, TaskScheduler.Default);
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using (var client = await node.ConnectAsync())
        {
            await client.WriteAsync("GET / HTTP/1.1\r\nHost: shop.example.com\r\n\r\n");
            await arrived.Task;
        }

        await ended.Task.WaitAsync(TimeSpan.FromSeconds(20), TestIngress.Cancellation);
        Assert.Contains("\" 499 ", (await node.LogAsync(1))[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Megabytes_pass_in_both_directions()
    {
        await using var node = new TestIngress();
        var web = await node.RunAsync(c => c.Request.Body.CopyToAsync(c.Response.Body));
        await node.SetAsync(node.WithTls(node.Service("web", "shop.example.com", web)));
        var sent = new byte[5_000_000];
        new Random(1).NextBytes(sent);
        foreach (var version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "https://shop.example.com/")
            {
                Version = version, VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new ByteArrayContent(sent),
            };
            var answer = await node.Client().SendAsync(request, TestIngress.Cancellation);
            Assert.Equal(sent, await answer.Content.ReadAsByteArrayAsync(TestIngress.Cancellation));
        }
    }
}
