using Xunit;

namespace Orchestrator.Integration;

/// <summary>Clients are not sent to a replica that has ended, and their open connections to it are reset.</summary>
[Slow(Part.Cluster)]
public sealed class EndpointTests(Lab lab) : LabTest
{
    private string Web(int replicas, string more = "") => $$"""
        name: {{Name}}
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            command: ["sh", "-c", "exec httpd -f -p 8000 -h /tmp"]
            ports: ["{{Port}}:8000"]
            stop_grace_period: 1s
            deploy: { replicas: {{replicas}}{{more}} }
        """;

    [Fact, Trait(Goal.Bench, Goal.Recovery)]
    public async Task A_killed_container_leaves_the_balancers_of_all_nodes()
    {
        (await lab.ApplyAsync(Web(3))).Succeeded();
        var victim = (await lab.RunningAsync(Name))[0];
        var address = victim["observed"]!["addresses"]![$"{Name}_default"]!.ToString();
        var home = await lab.HostnameAsync(Lab.Text(victim, "nodeId"));
        // Each node checks its own rules until the address is in none of them, and prints the time.
        var isListed = $"nft list map ip orchestrator ip_backends | grep -qw '{address}'";
        foreach (var agent in Lab.Agents)
            await Wait.UntilAsync(async () =>
                (await lab.ScriptAsync("run", agent, "sh", "-c", isListed)).ExitCode == 0);
        var until = $"while {isListed}; do :; done; date +%s%3N";
        var watching = Lab.Agents.Select(agent => lab.ScriptAsync(
            "run", agent, "sh", "-c", $"echo > '{lab.Directory}/{agent}/watching-{Port}'; {until}")).ToList();
        await Wait.UntilAsync("all to watch", () =>
            Task.FromResult(Lab.Agents.All(a => File.Exists($"{lab.Directory}/{a}/watching-{Port}"))));
        var killed = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        (await TestCommands.RunAsync("kill", ["-9", Lab.Text(victim["observed"]!, "pid")])).Succeeded();
        var took = (await Task.WhenAll(watching)).Select(w => long.Parse(w.Succeeded(), System.Globalization.CultureInfo.InvariantCulture) - killed).ToList();
        var own = took[Array.IndexOf(Lab.Agents, home)];
        Goal.Report("a killed container leaves the balancer of its node", TimeSpan.FromMilliseconds(own), 0.5);
        Goal.Report("a killed container leaves all balancers", TimeSpan.FromMilliseconds(took.Max()), 1);
        await lab.RemoveStackAsync(Name);
    }

    [Fact, DetectsFailures]
    public async Task A_connection_to_a_replica_of_a_lost_node_is_reset()
    {
        (await lab.ApplyAsync(Web(1, ", placement: { constraints: [node.hostname==agent3] }"))).Succeeded();
        await Wait.UntilAsync("an answer", async () => (await lab.ScriptAsync(
            "run", "client", "bash", "-c", $"exec 3<>/dev/tcp/{Lab.Address("agent1")}/{Port}")).ExitCode == 0);
        var connected = Path.Combine(lab.Laptop, "connected");
        var waiting = lab.ScriptAsync("run", "client", "timeout", "60", "bash", "-c",
            $"exec 3<>/dev/tcp/{Lab.Address("agent1")}/{Port}; touch {connected}; cat <&3");
        await Wait.UntilAsync("the connection", () => Task.FromResult(File.Exists(connected)));
        var seen = (await lab.OrcAsync("endpoint", "inspect", $"{Name}/web")).Succeeded();
        Assert.Matches(@"web\.1 +agent3 +10\.[0-9.]+ +running +yes +1\b", seen);
        (await lab.ScriptAsync("cut", "agent3")).Succeeded();
        var end = await waiting;
        (await lab.ScriptAsync("heal", "agent3")).Succeeded();
        Assert.Contains("reset by peer", end.Error, StringComparison.Ordinal);
        await Wait.UntilAsync("agent3 to be back", async () =>
            (await lab.OrcListAsync("node", "ls")).Any(n => Lab.Text(n!, "hostname") == "agent3" && Lab.Text(n!, "status") == "NODE_READY"));
        await lab.RemoveStackAsync(Name);
    }
}
