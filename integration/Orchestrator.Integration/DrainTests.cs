using Xunit;

namespace Orchestrator.Integration;

/// <summary>A node is drained while its services continue to serve.</summary>
[Slow(Part.Cluster)]
public sealed class DrainTests(Lab lab) : LabTest
{
    [Fact]
    public async Task A_drain_loses_no_request_and_waits_until_the_node_is_empty()
    {
        (await lab.ApplyAsync(SlowToServe(Name, Port))).Succeeded();
        var before = Assert.Single(await lab.RunningAsync(Name));
        var host = await lab.HostnameAsync(Lab.Text(before, "nodeId"));
        var requests = await RequestLoop.StartAsync(lab, Lab.Url("agent1", Port));
        var drained = (await lab.OrcAsync("node", "drain", host, "--wait", "--deadline", "1m")).Succeeded();
        Assert.EndsWith($"node {host} is empty\n", drained, StringComparison.Ordinal);
        Assert.DoesNotContain(await lab.OrcListAsync("ps", "--node", host), r => Lab.State(r!) == "RUNNING");
        Assert.NotEqual(Lab.Text(before, "nodeId"), Lab.Text(Assert.Single(await lab.RunningAsync(Name)), "nodeId"));
        await requests.AssertNoneFailedAsync();
        (await lab.OrcAsync("node", "activate", host)).Succeeded();
        await lab.RemoveStackAsync(Name);
    }

    // The replica runs at once but answers a second later, which only its health check shows.
    private static string SlowToServe(string stack, int port) => $"""
        name: {stack}
        services:
          web:
            image: {Lab.Registry}/busybox:1
            command: ["sh", "-c", "sleep 1; mkdir -p /tmp/w && hostname > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
            ports: ["{port}:8000"]
            stop_grace_period: 1s
            healthcheck:
              test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8000/"]
              interval: 200ms
              start_period: 10s
              start_interval: 200ms
        """;
}
