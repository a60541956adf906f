using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Http;
using Orchestrator.Http;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Tests requests for services with <c>x-orc-sleep</c>.</summary>
public sealed class SleepTests
{
    private const string Web = "http://web.test/", Id = "shop/web";
    private const string File = """
        services:
          web:
            image: web
            x-orc-http:
              - {host: web.test, port: 80}
              - {host: closed.test, port: 80, basic_auth: users}
              - {host: far.test, port: 80, allow: [192.0.2.0/24]}
              - {host: checked.test, port: 80, forward_auth: "http://login:9091/"}
          login: {image: login}
        secrets: {users: {file: users.htpasswd}}
        """;

    private static CancellationToken Stop => TestIngress.Cancellation;

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_request_with_a_body_asks_for_the_service_and_waits_for_it(int version)
    {
        await using var stack = await RoutedStack.StartAsync(File, version);
        var wanted = new ConcurrentQueue<string>();
        stack.Node.Ingress.Wanted = wanted.Enqueue;
        await SetAsync(stack, SleepPhase.Asleep);

        var asking = stack.SendAsync($"POST {Web}", new ByteArrayContent(new byte[3 << 20]));
        await Wait.UntilAsync(() => wanted.Contains(Id));
        await SetAsync(stack, SleepPhase.Waking);
        Assert.Equal([Id], stack.Node.Ingress.Look().Waiting);
        await SetAsync(stack, SleepPhase.Awake);

        Assert.Equal(200, (await asking).Status);
        Assert.Empty(stack.Node.Ingress.Look().Waiting);
    }

    [Theory, InlineData("http://closed.test/", 401), InlineData("http://far.test/", 403)]
    public async Task A_request_that_a_protection_refuses_wakes_nothing(string url, int status)
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        await SetAsync(stack, SleepPhase.Asleep);
        Assert.Equal(status, (await stack.AskAsync(url)).Status);
        Assert.Equal(status, (await stack.AskAsync($"{url}healthz")).Status);
        Assert.Equal(new IngressUse(), stack.Node.Ingress.Look());
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_request_waits_only_for_its_time(int version)
    {
        await using var stack = await RoutedStack.StartAsync(File, version);
        await SetAsync(stack, SleepPhase.Waking, timeoutMs: 1);
        var reply = await stack.AskAsync(Web);
        Assert.Equal((503, "5"), (reply.Status, reply["retry-after"]));
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_failed_wake_ends_the_wait(int version)
    {
        await using var stack = await RoutedStack.StartAsync(File, version);
        await SetAsync(stack, SleepPhase.Waking);
        var asking = stack.AskAsync(Web);
        await AwaitWaitingAsync(stack.Node, true);
        await SetAsync(stack, SleepPhase.Failed);
        var reply = await asking;
        Assert.Equal((503, "5"), (reply.Status, reply["retry-after"]));
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_client_that_hangs_up_frees_its_place_in_a_full_queue(int version)
    {
        await using var stack = await RoutedStack.StartAsync(File, version);
        await SetAsync(stack, SleepPhase.Waking, queue: 1);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        using var request = Reply.Request(version, Web, []);
        var first = stack.Node.Client().SendAsync(request, patience.Token);
        await AwaitWaitingAsync(stack.Node, true);
        Assert.Equal(503, (await stack.AskAsync(Web)).Status);

        await patience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        await AwaitWaitingAsync(stack.Node, false);
        var next = stack.AskAsync(Web);
        await AwaitWaitingAsync(stack.Node, true);
        await SetAsync(stack, SleepPhase.Awake);
        Assert.Equal(200, (await next).Status);
    }

    [Fact]
    public async Task Waiting_requests_leave_half_of_the_connections_to_other_routes()
    {
        await using var stack = await RoutedStack.StartAsync(File, 2, new HttpSettings { ConnectionsMax = 4 });
        await SetAsync(stack, SleepPhase.Waking);
        Task<Reply>[] asking = [stack.AskAsync(Web), stack.AskAsync(Web), stack.AskAsync(Web)];
        Assert.Equal(503, (await await Task.WhenAny(asking)).Status);
        await SetAsync(stack, SleepPhase.Awake);
        Assert.Equal([200, 200, 503], (await Task.WhenAll(asking)).Select(reply => reply.Status).Order());
    }

    [Theory]
    [InlineData(SleepPhase.Awake, 200), InlineData(SleepPhase.Drowsy, 200), InlineData(SleepPhase.Asleep, 200)]
    [InlineData(SleepPhase.Waking, 200), InlineData(SleepPhase.Failed, 503)]
    public async Task A_monitor_is_no_use_and_sees_only_a_failed_service_as_down(SleepPhase phase, int status)
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        await SetAsync(stack, phase);
        Assert.Equal(status, (await stack.AskAsync($"{Web}healthz?from=monitor")).Status);
        var use = stack.Node.Ingress.Look();
        Assert.Empty(use.Used.Concat(use.Waiting));
    }

    [Theory, InlineData($"POST {Web}healthz"), InlineData($"{Web}healthz/more")]
    public async Task Only_reading_the_exact_path_is_monitoring(string line)
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        await SetAsync(stack, SleepPhase.Asleep, timeoutMs: 1);
        Assert.Equal(503, (await stack.AskAsync(line)).Status);
        Assert.Equal([Id], stack.Node.Ingress.Look().Used);
    }

    [Fact]
    public async Task A_request_wakes_the_service_that_checks_its_login()
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        await SetAsync(stack, SleepPhase.Asleep, "login");
        var asking = stack.AskAsync("http://checked.test/");
        await Wait.UntilAsync(() => stack.Node.Ingress.Look().Waiting.Contains("shop/login"));
        await SetAsync(stack, SleepPhase.Awake, "login");
        Assert.Equal(200, (await asking).Status);
    }

    [Fact]
    public async Task A_request_waits_until_the_service_that_checks_its_login_listens()
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        var starting = With(stack.Services["login"], SleepPhase.Awake);
        foreach (var backend in starting.Networks[0].Backends)
            backend.Address = "127.0.252.3";
        await stack.Node.SetAsync(stack.Services["web"].Clone(), starting);
        var asking = stack.AskAsync("http://checked.test/");
        await Wait.UntilAsync(() => asking.IsCompleted || stack.Node.Ingress.Look().Waiting.Contains("shop/login"));
        await SetAsync(stack, SleepPhase.Awake, "login");
        Assert.Equal(200, (await asking).Status);
    }

    [Fact]
    public async Task A_request_waits_for_a_program_that_does_not_listen_yet()
    {
        await using var node = new TestIngress();
        await node.RunAsync(EchoReplica.AnswerAsync);
        await node.SetAsync(With(node.Service(Id, "web.test", "127.0.252.2"), SleepPhase.Awake));
        using var client = await node.ConnectAsync();
        await client.WriteAsync("POST / HTTP/1.1\r\nHost: web.test\r\nContent-Length: 2\r\n\r\nhi");
        await AwaitWaitingAsync(node, true);

        using var program = new TcpListener(IPAddress.Parse("127.0.252.2"), node.ReplicaPort);
        program.Start();
        using var connection = new RawConnection(await program.AcceptTcpClientAsync(Stop));
        await connection.ReadToAsync("\r\n\r\nhi");
        await connection.WriteAsync("HTTP/1.1 204 No Content\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 204", await client.ReadHeadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_open_WebSocket_is_use_even_after_its_replica_has_left_the_routes()
    {
        await using var node = new TestIngress();
        var service = node.Service(Id, "web.test", await node.RunAsync(ServeSocketAsync));
        await node.SetAsync(With(service, SleepPhase.Awake));
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri("ws://web.test/"), node.Client(), Stop);
        await node.SetAsync(With(service, SleepPhase.Drowsy));
        Assert.All([node.Ingress.Look(), node.Ingress.Look()], use => Assert.Equal([Id], use.Used));
        socket.Abort();
        await Wait.UntilAsync(() => node.Ingress.Look().Used.Count == 0);
    }

    [Fact]
    public async Task An_ended_request_is_seen_although_its_idle_connections_are_no_use()
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        await SetAsync(stack, SleepPhase.Awake);
        Assert.Equal(200, (await stack.AskAsync(Web)).Status);
        await stack.Node.LogAsync(1);
        Assert.Equal([Id], stack.Node.Ingress.Look().Used);
        Assert.Empty(stack.Node.Ingress.Look().Used);
    }

    [Theory, InlineData(StopCause.Person, "is stopped"), InlineData(StopCause.NoReplicas, "is scaled to 0")]
    public async Task A_stop_ends_the_wait_with_its_cause(StopCause cause, string words)
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        await SetAsync(stack, SleepPhase.Asleep);
        var waiting = stack.AskAsync(Web);
        await AwaitWaitingAsync(stack.Node, true);

        var asleep = With(stack.Services["web"], SleepPhase.Asleep);
        await stack.Node.SetAsync(new ServiceEndpoint(asleep) { Sleep = null, SleepState = null, StopCause = cause });

        Assert.All([await waiting, await stack.AskAsync(Web)], reply => Assert.Contains(words, reply.Body));
    }

    [Fact]
    public async Task A_closed_port_of_an_awake_service_is_named()
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        var deaf = With(stack.Services["web"], SleepPhase.Awake, timeoutMs: 1);
        foreach (var backend in deaf.Networks[0].Backends)
            backend.Address = "127.0.252.3";
        await stack.Node.SetAsync(deaf);

        Assert.Contains("accepts no connection", (await stack.AskAsync(Web)).Body);
    }

    private static async Task ServeSocketAsync(HttpContext context)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        await socket.ReceiveAsync(new byte[1], context.RequestAborted);
    }

    private static Task AwaitWaitingAsync(TestIngress node, bool isWaiting) =>
        Wait.UntilAsync(() => node.Ingress.Look().Waiting.Contains(Id) == isWaiting);

    private static Task SetAsync(
        RoutedStack stack, SleepPhase phase, string name = "web", long timeoutMs = 60_000, int queue = 10) =>
        stack.Node.SetAsync(
            [.. stack.Services.Values.Select(s => s.Name == name ? With(s, phase, timeoutMs, queue) : s.Clone())]);

    private static ServiceEndpoint With(
        ServiceEndpoint awake, SleepPhase phase, long timeoutMs = 60_000, int queue = 10)
    {
        var service = awake.Clone();
        service.Sleep = new SleepSpec { TimeoutMs = timeoutMs, Queue = queue, Ignore = { "/healthz" } };
        service.SleepState = new SleepState { Phase = phase };
        if (phase != SleepPhase.Awake)
            service.Networks[0].Backends.Clear();
        return service;
    }
}
