using Xunit;

namespace Orchestrator.Integration;

/// <summary>An update stops the old replica only after a node has the new image.</summary>
[Slow(Part.Cluster)]
public sealed class PullsFirstTests(Lab lab) : LabTest
{
    [Fact]
    public async Task Without_the_new_image_the_old_replica_serves_on_and_the_update_follows_when_the_registry_is_back()
    {
        (await lab.PushAsync("fresh:1", "--cmd", "true")).Succeeded();
        // No node has the first image either, so each run begins the update with an open connection to the registry.
        (await lab.PushAsync("earlier:1", "--cmd", "false")).Succeeded();
        (await lab.ApplyAsync(Web("earlier:1"))).Succeeded();
        await ReachRegistryAsync(may: false);
        try
        {
            var requests = await RequestLoop.StartAsync(lab, Lab.Url("agent1", Port));
            (await lab.ApplyAsync(Web("fresh:1"), "-d")).Succeeded();
            await Wait.UntilAsync("the failed pull to be told", async () =>
                (await lab.OrcAsync("ps", Name))
                    .Output.Contains("the update stops here until it runs", StringComparison.Ordinal));
            await requests.AssertNoneFailedAsync();
        }
        finally
        {
            await ReachRegistryAsync(may: true);
        }
        await Wait.UntilAsync("version 2 to be complete", async () =>
            (await lab.OrcAsync("rollout", "status", $"{Name}/web"))
                .Output.Contains("version 2 is complete", StringComparison.Ordinal), Wait.Limit * 2);
        await lab.RemoveStackAsync(Name);
    }

    // Allows or blocks access to the registry for agents. Servers can always reach it.
    // Open connections get a reset, because a pull waits for minutes on one that only falls silent.
    private async Task ReachRegistryAsync(bool may)
    {
        const string Block = "add table ip cut; add chain ip cut out { type filter hook output priority -200; }; "
            + "add rule ip cut out ip daddr 10.99.0.254 tcp dport 5000 reject with tcp reset";
        foreach (var agent in Lab.Agents)
            (await lab.ScriptAsync("run", agent, "nft", may ? "delete table ip cut" : Block)).Succeeded();
    }

    private string Web(string image) => $"""
        name: {Name}
        services:
          web:
            image: {Lab.Registry}/{image}
            command: ["sh", "-c", "mkdir -p /tmp/w && hostname > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
            ports: ["{Port}:8000"]
            stop_signal: SIGKILL
            deploy:
              update_config:
                order: stop-first
                failure_action: pause
        """;
}
