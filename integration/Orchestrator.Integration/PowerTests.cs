using System.Diagnostics;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>All machines lose their power at the same moment, and are switched on again.</summary>
[Slow(Part.Cluster)]
public sealed class PowerTests : IAsyncLifetime
{
    private readonly Lab _lab = new();

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Services_volumes_and_endpoints_return_without_help()
    {
        Lab.NeedsRoot();
        (await _lab.ApplyAsync($$"""
            name: power
            services:
              web:
                image: {{Lab.Registry}}/busybox:1
                command: [sh, -c, "mkdir /w; hostname >/w/index.html; exec httpd -f -p 8000 -h /w"]
                ports: ["8181:8000"]
                deploy: {replicas: 6}
              db:
                image: {{Lab.Registry}}/busybox:1
                command: [sh, -c, "echo begun >>/data/log; exec httpd -f -p 8000 -h /data"]
                ports: ["8182:8000"]
                volumes: ["data:/data"]
                x-orc-identity: stable
                deploy: {replicas: 2}
              files:
                image: {{Lab.Registry}}/busybox:1
                command: [sh, -c, "echo begun >>/data/log; exec sleep 100000"]
                volumes: ["files:/data"]
            volumes: {data: {}, files: {} }
            """)).Succeeded();
        (await _lab.OrcOnAsync(
            "agent1", "run", "-d", "--name", "by-hand", "--restart", "always", "-p", "8183:8000",
            $"{Lab.Registry}/busybox:1", "httpd", "-f", "-p", "8000")).Succeeded();
        // This change is acknowledged directly before the power fails, so it must be there afterwards.
        (await _lab.OrcAsync("service", "scale", "power/web", "7")).Succeeded();

        (await _lab.ScriptAsync("blackout")).Succeeded();
        var clock = Stopwatch.StartNew();
        var starts = Lab.Servers.Concat(Lab.Agents).Select(host => _lab.ScriptAsync("start", host));
        foreach (var result in await Task.WhenAll(starts))
            result.Succeeded();

        await Wait.UntilAsync("a leader", async () => (await _lab.OrcAsync("service", "ls")).ExitCode == 0);
        _lab.Report($"the servers answer after {clock.Elapsed.TotalSeconds:F1} s");
        await Wait.UntilAsync("all replicas", async () => (await _lab.RunningAsync("power")).Count == 10);
        _lab.Report($"all services run after {clock.Elapsed.TotalSeconds:F1} s");
        foreach (var agent in Lab.Agents)
            await Wait.UntilAsync($"answers through {agent}", async () =>
                await _lab.GetAsync(agent, 8181) is not null && await _lab.GetAsync(agent, 8182, "log") is not null);
        await Wait.UntilAsync("the container of agent1", async () => await IsOpenAsync("agent1", 8183));
        _lab.Report($"all endpoints answer after {clock.Elapsed.TotalSeconds:F1} s");
        foreach (var replica in new[] { "power/db.1", "power/db.2", "power/files.1" })
            await Wait.UntilAsync($"both starts in the volume of {replica}", async () =>
                (await _lab.OrcAsync("exec", replica, "cat", "/data/log")).Output == "begun\nbegun\n");
    }

    private async Task<bool> IsOpenAsync(string host, int port) => (await _lab.ScriptAsync(
        "run", "client", "curl", "-s", "-m", "2", $"http://{Lab.Address(host)}:{port}/")).ExitCode == 0;
}
