using System.Collections.Concurrent;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orchestrator.Http.Frames;
using Xunit;
using static Orchestrator.Tests.Http.RawFrames;

namespace Orchestrator.Tests.Http;

/// <summary>Tests requests that end early, or that a client leaves.</summary>
public sealed class StreamEndTests
{
    private const string Events = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";

    private static readonly (string, string) s_grpc = ("content-type", "application/grpc");

    [Fact]
    public async Task A_gRPC_error_stays_one_frame_and_repeated_metadata_stays_apart()
    {
        await using var node = new TestIngress();
        await node.SetAsync(node.Service("web", "*", await node.RunAsync(
            c =>
            {
                c.Response.Headers["grpc-status"] = $"{c.Request.Headers["tag-bin"].Count}";
                return Task.CompletedTask;
            },
            HttpProtocols.Http2)));
        using var client = await ConnectAsync(node);

        await client.WriteAsync(Headers(1, "POST", "/Find", false, s_grpc, ("tag-bin", "YQ"), ("tag-bin", "Yg")));

        var (type, flags, block) = await ReadAsync(client);
        Assert.Equal((FrameType.Headers, FrameFlags.EndHeaders | FrameFlags.EndStream), (type, flags));
        Assert.Contains(Block(("grpc-status", "2")), block, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_gRPC_call_without_a_password_is_unauthenticated()
    {
        await using var stack = await RoutedStack.FromGuideAsync("basic_auth:", 2);
        using var call = new ByteArrayContent([]) { Headers = { ContentType = new("application/grpc") } };

        Assert.Equal("16", (await stack.SendAsync("POST http://app.example.com/admin/Get", call))["grpc-status"]);
    }

    [Fact]
    public async Task Cancelled_streams_close_their_replica_connections_but_not_that_of_the_client()
    {
        const int count = 1200;
        await using var node = new TestIngress();
        var ended = await ServeAsync(node, Events);
        using var client = await ConnectAsync(node);

        for (var id = 1; id < 2 * count; id += 2)
        {
            await client.WriteAsync(Headers(id, "GET", "/", isLast: true));
            Assert.Equal(FrameType.Headers, (await ReadAsync(client)).Type);
            await client.WriteAsync(Frame(FrameType.Reset, 0, id, "\0\0\0\b"));
        }

        await Wait.UntilAsync(() => ended.Count == count);
    }

    [Fact]
    public async Task A_client_of_HTTP1_that_leaves_a_silent_stream_closes_its_replica_connection()
    {
        await using var node = new TestIngress();
        var ended = await ServeAsync(node, Events);
        using (var client = await node.ConnectAsync())
        {
            await client.WriteAsync("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
            await client.ReadHeadAsync();
        }

        await Wait.UntilAsync(() => ended.Count == 1);
    }

    [Fact]
    public async Task An_upload_may_end_short_after_an_early_answer()
    {
        await using var node = new TestIngress();
        await ServeAsync(node, "HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n");
        using var client = await ConnectAsync(node);
        await client.WriteAsync(Headers(1, "PUT", "/", false, ("content-length", "9")));
        await ReadAsync(client);

        await client.WriteAsync(Frame(FrameType.Data, FrameFlags.EndStream, 1, "a") + Headers(3, "GET", "/", true));

        Assert.Equal(FrameType.Headers, (await ReadAsync(client)).Type);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(Events + "1\r\na\r\n", true)]
    public async Task A_client_that_neither_sends_nor_accepts_its_body_loses_the_stream(string answer, bool isLast)
    {
        await using var node = new TestIngress(settings: new() { StallTimeout = TimeSpan.FromMilliseconds(100) });
        var ended = await ServeAsync(node, answer);
        using var client = await ConnectAsync(node);

        await client.WriteAsync(Frame(FrameType.Settings, 0, 0, "\0\u0004\0\0\0\0") + Headers(1, "POST", "/", isLast));

        await Wait.UntilAsync(() => ended.Count == 1);
        await Wait.UntilAsync(async () => (await ReadAsync(client)).Type == FrameType.Reset);
    }

    private static async Task<ConcurrentBag<string?>> ServeAsync(TestIngress node, string answer)
    {
        var ended = new ConcurrentBag<string?>();
        await node.SetAsync(node.Service("web", "*", node.Run(async c =>
        {
            await c.ReadHeadAsync();
            await c.WriteAsync(answer);
            ended.Add(await c.ReadToAnyEndAsync(Wait.Limit * 2));
        })));
        return ended;
    }
}
