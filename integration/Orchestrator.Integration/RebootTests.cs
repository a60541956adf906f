using Xunit;

namespace Orchestrator.Integration;

/// <summary>A worker shuts down in order, as after an update of its kernel.</summary>
[AfterGate]
public sealed class RebootTests : IAsyncLifetime
{
    private const string Stack = $$"""
        name: reboot
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            init: true
            command: [sh, -c, "touch /tmp/index.html && exec httpd -f -p 8000 -h /tmp"]
            ports: ["8181:8000"]
            deploy: {replicas: 2}
        """;

    private readonly Lab _lab = new Lab { ServerCount = 1, WorkerCount = 2 };

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task No_request_to_the_other_worker_fails()
    {
        Lab.NeedsRoot();
        (await _lab.ApplyAsync(Stack)).Succeeded();
        var requests = await RequestLoop.StartAsync(_lab, Lab.Url("agent1", 8181));

        (await _lab.ScriptAsync("shut-down", "agent2")).Succeeded();

        await requests.AssertNoneFailedAsync();
        var nodes = (await _lab.RunningAsync("reboot")).Select(replica => Lab.Text(replica, "nodeId"));
        Assert.Equal(["agent1", "agent1"], await Task.WhenAll(nodes.Select(_lab.HostnameAsync)));
    }
}
