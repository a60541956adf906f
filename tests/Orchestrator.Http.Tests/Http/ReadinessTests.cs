using Microsoft.AspNetCore.Http;
using Orchestrator.Http.Proxy;
using Orchestrator.Http.Serving;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>A node tells load balancers whether to send it clients.</summary>
public sealed class ReadinessTests
{
    [Theory, InlineData(""), InlineData("Host: 10.0.0.1\r\n"), InlineData("Host: shop.test\r\n")]
    public async Task Each_host_gets_the_answer_without_a_redirect(string host)
    {
        await using var node = new TestIngress();
        await node.SetAsync(node.WithTls(node.Service("web", "shop.test", TestIngress.Nobody)));
        async Task<string> AskAsync() =>
            await (await node.ConnectAsync()).AskAsync($"GET {Readiness.Path} HTTP/1.0\r\n{host}\r\n");

        Assert.StartsWith("HTTP/1.1 200 ", await AskAsync(), StringComparison.Ordinal);
        node.Ingress.Readiness.SetDrained(true);
        Assert.StartsWith("HTTP/1.1 503 ", await AskAsync(), StringComparison.Ordinal);
        await node.LogAsync(2);
        Assert.DoesNotContain("service=\"web\"", await node.MetricsAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/.well-known/orc", Readiness.Path, "service"), InlineData("/", Readiness.Path, "ready\n")]
    [InlineData("/", Readiness.Path + "/more", "service"), InlineData("/", "/.well-known/orc/other", "service")]
    public async Task A_service_keeps_all_other_paths_and_one_that_its_route_names(
        string routed, string asked, string answer)
    {
        await using var node = new TestIngress();
        var web = node.Service("web", "shop.test", await node.RunAsync(c => c.Response.WriteAsync("service")));
        web.Http[0].Path = routed;
        await node.SetAsync(web);

        var address = new Uri($"http://shop.test{asked}");

        Assert.Equal(answer, await node.Client().GetStringAsync(address, TestIngress.Cancellation));
    }

    [Fact]
    public async Task A_shutdown_lets_clients_connect_again_and_serves_on()
    {
        const string request = "GET / HTTP/1.1\r\nHost: shop.test\r\n\r\n";
        await using var node = new TestIngress();
        await node.SetAsync(node.Service("web", "shop.test", await node.RunAsync(_ => Task.CompletedTask)));
        var kept = await node.ConnectAsync();

        node.Ingress.Readiness.BeginShutdown();

        await Wait.UntilAsync(async () =>
        {
            await kept.WriteAsync(request);
            return (await kept.ReadHeadAsync()).Contains("Connection: close", StringComparison.OrdinalIgnoreCase);
        });
        var next = await node.ConnectAsync();
        await next.WriteAsync(request);
        Assert.StartsWith("HTTP/1.1 200 ", await next.ReadHeadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_outlasts_a_restart_of_its_agent_but_not_its_end()
    {
        var time = new ManualTime();
        var readiness = new Readiness(time);

        readiness.LoseAgent();
        time.Advance(TimeSpan.FromSeconds(29));
        Assert.Equal(200, readiness.Answer().Status);
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(503, readiness.Answer().Status);
        readiness.MeetAgent();
        Assert.Equal(200, readiness.Answer().Status);
    }

    [Fact]
    public void A_node_knows_whether_a_balancer_has_asked_lately()
    {
        var time = new ManualTime();
        var readiness = new Readiness(time);

        Assert.False(readiness.IsWatched);
        readiness.Answer();
        Assert.True(readiness.IsWatched);
        time.Advance(TimeSpan.FromMinutes(2));
        Assert.False(readiness.IsWatched);
    }

    [Fact]
    public void The_wait_for_balancers_fits_into_a_shutdown()
    {
        Assert.Equal(TimeSpan.Zero, IngressSettings.Parse(["leave-after=0s"]).LeaveAfter);
        var error = Assert.Throws<FormatException>(() => IngressSettings.Parse(["leave-after=2m"]));
        Assert.Equal("leave-after=2m: expected 0s to 90s", error.Message);
    }
}
