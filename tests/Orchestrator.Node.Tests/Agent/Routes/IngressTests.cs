using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Agent.Routes;

/// <summary>Tests HTTP routes that a separate process serves. The tests start, kill and replace this process as agents
/// do.</summary>
[AfterGate]
public sealed class IngressTests
{
    public IngressTests() => Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root, to start a process as another user");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_process_has_no_rights()
    {
        await using var node = new IngressNode();
        await node.RouteAsync(c => c.Response.WriteAsync("hello"));

        Assert.Equal("hello", await node.AskAsync());

        var status = (await File.ReadAllLinesAsync($"/proc/{node.Pid}/status", Cancellation)).Select(l => l.Split(':', 2)).ToDictionary(l => l[0], l => l[1].Trim());
        Assert.Equal("61100\t61100\t61100\t61100", status["Uid"]);
        Assert.Equal("61100\t61100\t61100\t61100", status["Gid"]);
        Assert.Equal(("", "1"), (status["Groups"], status["NoNewPrivs"]));
        Assert.All(["CapInh", "CapPrm", "CapEff", "CapAmb"], set => Assert.Equal("0000000000000000", status[set]));
        Assert.Contains("\"GET / HTTP/1.1\" 200 ", await node.LogAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task For_HTTP3_the_process_may_open_low_ports_and_nothing_else()
    {
        await using var node = new IngressNode(opensPorts: true);
        await node.RouteAsync(c => c.Response.WriteAsync("hello"));

        Assert.Equal("hello", await node.AskAsync());

        var status = await File.ReadAllTextAsync($"/proc/{node.Pid}/status", Cancellation);
        Assert.Contains("Uid:\t61100\t61100\t61100\t61100", status, StringComparison.Ordinal);
        Assert.Contains("CapEff:\t0000000000000400", status, StringComparison.Ordinal);
        Assert.Contains("CapPrm:\t0000000000000400", status, StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_serves_while_there_is_no_agent_and_the_next_agent_finds_it()
    {
        await using var node = new IngressNode();
        await node.RouteAsync(c => c.Response.WriteAsync("before"));
        var pid = node.Pid;

        await node.StopAgentAsync();
        Assert.Equal("before", await node.AskAsync());
        node.StartAgent();
        Assert.Equal("before", await node.AskAsync());
        await node.RouteAsync(c => c.Response.WriteAsync("after"));

        Assert.Equal("after", await node.AskAsync());
        Assert.Equal(pid, node.Pid);
    }

    [Fact]
    public async Task A_drain_outlasts_the_agent_and_a_shutdown_waits_only_for_a_balancer_that_asks()
    {
        await using var node = new IngressNode();
        Task SaysAsync(string answer) =>
            Wait.UntilAsync(async () => await node.AskAsync("/.well-known/orc/ready") == answer);
        node.Agent.FollowDrain(true);
        await node.RouteAsync(c => c.Response.WriteAsync("hello"));
        Assert.Equal(TimeSpan.Zero, node.Agent.BeginShutdown());
        await SaysAsync("503");

        await node.StopAgentAsync();
        node.StartAgent();
        await node.RouteAgainAsync();
        Assert.Equal(("503", "hello"), (await node.AskAsync("/.well-known/orc/ready"), await node.AskAsync()));
        node.Agent.FollowDrain(false);
        await SaysAsync("ready\n");

        Assert.Equal(TimeSpan.FromSeconds(45), node.Agent.BeginShutdown());
        await SaysAsync("503");
    }

    [Fact]
    public async Task After_a_crash_connections_wait_for_the_next_process()
    {
        await using var node = new IngressNode();
        await node.RouteAsync(c => c.Response.WriteAsync("hello"));
        using var process = Processes.OpenPidFd(node.Pid);

        Processes.Signal(process, Signals.Kill);

        for (var i = 0; i < 5; i++)
            Assert.Equal("hello", await node.AskAsync());
    }

    [Fact]
    public async Task One_with_other_settings_takes_its_place_without_a_refused_connection()
    {
        await using var node = new IngressNode();
        var (isAsked, mayAnswer) = await RouteSlowAsync(node);
        var before = node.Pid;
        var slow = node.AskAsync("/slow");
        await isAsked;

        await node.StopAgentAsync();
        node.StartAgent("max-url=2K");
        await node.RouteAgainAsync();
        // For a moment, the old and the new process both accept connections, so either one may answer.
        while (await node.AskAsync("/" + new string('x', 3000)) is var answer && answer != "414")
            Assert.Equal("hello", answer);
        mayAnswer.SetResult();

        Assert.Equal("hello", await slow);
        Assert.NotEqual(before, node.Pid);
    }

    /// <summary>Clients reuse their open connections, so the old process must close them without failing a
    /// request.</summary>
    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Open_requests_outlive_the_change_of_the_process(string version)
    {
        await using var node = new IngressNode();
        var (isAsked, mayAnswer) = await RouteSlowAsync(node);
        using var client = new HttpClient { DefaultRequestVersion = new Version(version), DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };
        Task<string> AskAsync(string path) => client.GetStringAsync(new Uri($"http://127.0.0.1:{node.Port}{path}"), Cancellation);
        var (before, slow) = (node.Pid, AskAsync("/slow"));
        await isAsked;

        await node.StopAgentAsync();
        node.StartAgent("max-url=2K");
        await node.RouteAgainAsync();
        await Wait.UntilAsync(() => node.Pid != before);
        // Open requests have only a second when the last route is removed. They must have more time when the process is
        // replaced.
        for (var since = Stopwatch.StartNew(); since.Elapsed < TimeSpan.FromSeconds(2);)
            Assert.Equal("hello", await AskAsync("/"));
        Assert.NotNull(Processes.StartTime(before));
        mayAnswer.SetResult();

        Assert.Equal("hello", await slow);
        await Wait.UntilAsync(() => Processes.StartTime(before) is null);
    }

    [Fact]
    public async Task Nothing_is_left_when_the_last_route_is_gone()
    {
        await using var node = new IngressNode();
        await node.RouteAsync(c => c.Response.WriteAsync("hello"));
        var (pid, port) = (node.Pid, node.Port);

        await node.RouteNothingAsync();

        await Wait.UntilAsync(() => Processes.StartTime(pid) is null && node.Leftovers.Count == 0);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await Assert.ThrowsAsync<SocketException>(async () => await socket.ConnectAsync(IPAddress.Loopback, port, Cancellation));
    }

    [Fact]
    public async Task Its_metrics_and_counts_come_through_the_agent()
    {
        await using var node = new IngressNode();
        await node.RouteAsync(c => c.Response.WriteAsync("hello"));
        await node.AskAsync();

        // The ingress counts a request after it has sent the answer.
        await Wait.UntilAsync(() => node.Passed == 1);
        var counter = "orchestrator_http_requests_total{service=\"web\",code=\"200\"} 1";
        Assert.Contains(counter, await node.MetricsAsync(), StringComparison.Ordinal);
    }

    /// <summary>Starts a replica that answers requests to /slow only when the test allows it.</summary>
    private static async Task<(Task IsAsked, TaskCompletionSource MayAnswer)> RouteSlowAsync(IngressNode node)
    {
        var (isAsked, mayAnswer) = (new TaskCompletionSource(), new TaskCompletionSource());
        await node.RouteAsync(async c =>
        {
            if (c.Request.Path == "/slow")
            {
                isAsked.SetResult();
                await mayAnswer.Task;
            }
            await c.Response.WriteAsync("hello");
        });
        return (isAsked.Task, mayAnswer);
    }
}
