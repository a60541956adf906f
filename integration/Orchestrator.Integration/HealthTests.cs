using Xunit;

namespace Orchestrator.Integration;

/// <summary>Readiness decides about traffic, and liveness about restarts.</summary>
[Slow(Part.Cluster)]
public sealed class HealthTests(Lab lab) : LabTest
{
    private const string Serve =
        "mkdir -p /tmp/w && cd /tmp/w && hostname > index.html && touch ready alive && exec httpd -f -p 8000 -h /tmp/w";

    [Fact]
    public async Task A_replica_that_is_not_ready_gets_no_traffic_and_one_that_is_not_alive_is_replaced()
    {
        (await lab.ApplyAsync(Web(Name, Port))).Succeeded();
        var before = await WebsAsync();
        Assert.Equal(2, before.Count);
        await lab.OrcAsync("exec", $"{Name}/web.1", "rm", "/tmp/w/ready");
        var gone = await Wait.UntilAsync("web.1 to be shown as not ready", async () =>
            (await lab.OrcAsync("ps", Name))
                .Output.Contains("running (not ready: HTTP 404)", StringComparison.Ordinal));
        await Wait.UntilAsync("one backend", async () => (await AnswersAsync(Port)).Count == 1);
        await lab.OrcAsync("exec", $"{Name}/web.1", "touch", "/tmp/w/ready");
        var back = await Wait.UntilAsync("two backends", async () => (await AnswersAsync(Port)).Count == 2);
        lab.Report($"not ready seen after {gone.TotalSeconds:F2} s, back after {back.TotalSeconds:F2} s");
        Assert.Equal(before, await WebsAsync());
        await lab.OrcAsync("exec", $"{Name}/web.1", "rm", "/tmp/w/alive");
        await Wait.UntilAsync("web.1 to be replaced", async () =>
            await WebsAsync() is { Count: 2 } now && now.Intersect(before).Count() == 1);
        Assert.Contains(
            "unhealthy: HTTP 404", (await lab.OrcAsync("ps", Name, "--all")).Output, StringComparison.Ordinal);
        await lab.RemoveStackAsync(Name);
    }

    private async Task<List<string>> WebsAsync() =>
        [.. (await lab.RunningAsync(Name)).Where(r => Lab.Text(r, "service") == "web").Select(r =>
            Lab.Text(r, "id")).Order(StringComparer.Ordinal)];

    /// <summary>Sends eight requests, and returns the names of the replicas that answered.</summary>
    private async Task<HashSet<string>> AnswersAsync(int port)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < 8; i++)
            names.Add(await lab.GetAsync("agent1", port) ?? "nobody");
        return names;
    }

    // Apply waits until both services are ready, also the one without a network.
    private static string Web(string stack, int port) => $$"""
        name: {{stack}}
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            command: ["sh", "-c", "{{Serve}}"]
            ports: ["{{port}}:8000"]
            stop_grace_period: 100ms
            x-orc-probes:
              readiness: {http: ":8000/ready", interval: 200ms, failures: 2}
              liveness: {http: ":8000/alive", interval: 200ms, failures: 2}
            deploy:
              replicas: 2
          alone:
            image: {{Lab.Registry}}/busybox:1
            network_mode: none
            command: ["sh", "-c", "{{Serve}}"]
            stop_grace_period: 100ms
            x-orc-probes:
              readiness: {tcp: 8000}
        """;
}
