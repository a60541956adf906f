using System.Text;
using Orchestrator.Http.Frames;
using Xunit;
using static Orchestrator.Tests.Http.RawFrames;

namespace Orchestrator.Tests.Http;

/// <summary>Tests HTTP/2 without TLS. The tests write and read the frames themselves.</summary>
public sealed class Http2Tests
{
    private const int ErrorProtocol = 1, ErrorFlowControl = 3, ErrorCalm = 11;

    [Fact]
    public async Task Addresses_pass_byte_for_byte_and_hints_come_before_the_answer()
    {
        await using var node = new TestIngress();
        var seen = "";
        var web = node.Run(async c =>
        {
            seen = await c.ReadHeadAsync();
            await c.WriteAsync("HTTP/1.1 103 Early Hints\r\nLink: a\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await ConnectAsync(node);

        await client.WriteAsync(Headers(1, "GET", "/\u00e4%2F%41?\u00fc", isLast: true));

        Assert.Equal((FrameType.Headers, FrameFlags.EndHeaders, "\b\u0003103\0\u0004link\u0001a"),
            await ReadAsync(client));
        Assert.Equal((FrameType.Headers, FrameFlags.EndHeaders, "\u0088\0\u000econtent-length\u00012"),
            await ReadAsync(client));
        Assert.Equal((FrameType.Data, FrameFlags.EndStream, "ok"), await ReadAsync(client));
        Assert.StartsWith("GET /\u00e4%2F%41?\u00fc HTTP/1.1\r\nhost: shop.example.com\r\nX-Forwarded-For: ", seen,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_that_is_longer_than_announced_never_becomes_another_request()
    {
        await using var node = new TestIngress();
        var seen = new TaskCompletionSource<string>();
        var web = node.Run(async c =>
        {
            await c.ReadHeadAsync();
            seen.SetResult(await c.ReadToEndAsync());
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await ConnectAsync(node);

        await client.WriteAsync(Headers(1, "POST", "/", isLast: false, ("content-length", "2")));
        await client.WriteAsync(Frame(FrameType.Data, FrameFlags.EndStream, 1, "okGET / HTTP/1.1\r\n\r\n"));

        Assert.Equal(ErrorProtocol, await ReadErrorAsync(client));
        Assert.DoesNotContain("GET", await seen.Task.WaitAsync(TimeSpan.FromSeconds(20), TestIngress.Cancellation),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_gives_up_request_after_request_is_sent_away()
    {
        await using var node = new TestIngress();
        var web = node.Run(c => c.ReadToEndAsync());
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await ConnectAsync(node);
        var flood = new StringBuilder();
        for (var i = 0; i < 2000; i++)
            flood.Append(Headers((2 * i) + 1, "GET", "/", isLast: true)).Append(Frame(FrameType.Reset, FrameFlags.None,
                (2 * i) + 1, "\0\0\0\b"));

        await client.WriteAsync(flood.ToString());

        Assert.Equal(ErrorCalm, await ReadErrorAsync(client));
    }

    [Fact]
    public async Task A_client_that_sends_more_than_it_may_is_sent_away()
    {
        await using var node = new TestIngress();
        // The replica reads nothing of the body.
        var web = node.Run(async c =>
        {
            await c.ReadHeadAsync();
            await Task.Delay(Timeout.Infinite, TestIngress.Cancellation).ContinueWith(_ => { }, TaskScheduler.Default);
        });
        await node.SetAsync(node.Service("web", "shop.example.com", web));
        using var client = await ConnectAsync(node);
        await client.WriteAsync(Headers(1, "POST", "/", isLast: false));
        var error = ReadErrorAsync(client);
        var data = Frame(FrameType.Data, FrameFlags.None, 1, new string('a', 16_000));

        for (var i = 0; i < 2000 && !error.IsCompleted; i++)
            await client.WriteAsync(data).AsTask().ContinueWith(_ => { }, TaskScheduler.Default);

        Assert.Equal(ErrorFlowControl, await error);
    }
}
