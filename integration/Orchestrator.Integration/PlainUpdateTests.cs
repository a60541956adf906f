using Xunit;

namespace Orchestrator.Integration;

/// <summary>A file without a health check and without update_config is updated without a failed request.</summary>
[AfterGate]
public sealed class PlainUpdateTests(Lab lab) : LabTest
{
    [Fact]
    public async Task The_only_replica_behind_a_route_moves_to_another_port_and_listens_late()
    {
        (await lab.ApplyAsync(Web(8000))).Succeeded();
        var requests = await RequestLoop.StartAsync(
            lab, Lab.Url("agent1", 80), "laptop", "--max-time", "60", "-H", $"Host: {Name}.test");

        (await lab.ApplyAsync(Web(8001))).Succeeded();

        await requests.AssertNoneFailedAsync();
        await lab.RemoveStackAsync(Name);
    }

    private string Web(int port) => $$"""
        name: {{Name}}
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            init: true
            command: [sh, -c, "touch /tmp/index.html && sleep 2 && exec httpd -f -p {{port}} -h /tmp"]
            x-orc-http: { host: {{Name}}.test, port: {{port}} }
        """;
}
