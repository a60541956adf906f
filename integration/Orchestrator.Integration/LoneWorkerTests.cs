using Xunit;

namespace Orchestrator.Integration;

/// <summary>A worker keeps its programs running while the only server is off.</summary>
[AfterGate]
public sealed class LoneWorkerTests : IAsyncLifetime
{
    // The first program counts its starts, and ends when a client connects to its second port.
    private const string Stack = $$"""
        name: lone
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            init: true
            command: [sh, -ec, "echo -n x >>/tmp/index.html; httpd -p 8000 -h /tmp; nc -l -p 8001 </dev/null; exit 1"]
            ports: ["8181:8000", "8182:8001"]
          stable:
            image: {{Lab.Registry}}/busybox:1
            init: true
            command: [sh, -c, "touch /tmp/index.html && exec httpd -f -p 8000 -h /tmp"]
            ports: ["8183:8000"]
            x-orc-identity: stable
            x-orc-fence-after: 10s
        """;

    private readonly Lab _lab = new Lab { ServerCount = 1, WorkerCount = 1 };

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task A_crashed_program_starts_again_but_none_whose_lease_has_ended()
    {
        Lab.NeedsRoot();
        (await _lab.ApplyAsync(Stack)).Succeeded();
        await Wait.UntilAsync("the stable replica", async () => await _lab.GetAsync("agent1", 8183) is not null);
        (await _lab.ScriptAsync("power-off", "server1")).Succeeded();
        await Wait.UntilAsync("the end of the lease", async () => await _lab.GetAsync("agent1", 8183) is null);

        await _lab.GetAsync("agent1", 8182);

        await Wait.UntilAsync("the second start", async () => await _lab.GetAsync("agent1", 8181) == "xx");
        Assert.Null(await _lab.GetAsync("agent1", 8183));
    }
}
