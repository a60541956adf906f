using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>A replica with a stable identity never runs twice, whatever is cut off or killed.</summary>
[Slow(Part.Cluster)]
public sealed class FencingTests(Lab lab) : LabTest
{
    private string Compose => $"""
        name: {Name}
        services:
          db:
            image: {Lab.Registry}/busybox:1
            command: ["sh", "-c", "while true; do sleep 0.2; done"]
            stop_grace_period: 1s
            x-orc-identity: stable
            x-orc-fence-after: 30s
            deploy:
              replicas: 2
        """;

    [Fact, DetectsFailures]
    public async Task A_cut_off_stable_replica_is_dead_before_its_successor_starts_with_and_without_its_agent()
    {
        (await lab.ApplyAsync(Compose)).Succeeded();
        var lost = await lab.RunningAsync(Name);
        Assert.Equal("db-1", (await lab.OrcAsync("exec", $"{Name}/db.1", "hostname")).Succeeded().Trim());
        Assert.Contains(Address(lost, "1"), (await lab.OrcAsync("exec", $"{Name}/db.2", "nslookup", "db-1")).Output,
            StringComparison.Ordinal);
        string[] hosts = [await HostAsync(lost, "1"), await HostAsync(lost, "2")];
        var spared = Lab.Agents.Except(hosts).Single();
        var since = await StatusSinceAsync(spared);
        (await lab.ScriptAsync("kill", hosts[1])).Succeeded();
        foreach (var host in hosts)
            (await lab.ScriptAsync("cut", host)).Succeeded();
        var deaths = Task.WhenAll(lost.Select(DeathAsync));
        await PauseAsync(spared);
        await Wait.UntilAsync("the nodes to be down before the lease of their replicas has ended", async () =>
            (await lab.OrcAsync("ps", Name)).Succeeded()
            .Contains("when the node has surely stopped it", StringComparison.Ordinal));
        IReadOnlyList<JsonNode> next = [];
        await Wait.UntilAsync($"both slots on {spared}", async () =>
            (next = [.. (await lab.RunningAsync(Name)).Where(r =>
                lost.All(l => Lab.Text(l, "id") != Lab.Text(r, "id")))]).Count == 2);
        foreach (var (death, old) in (await deaths).Zip(lost))
        {
            var successor = next.Single(r => Lab.Text(r, "slot") == Lab.Text(old, "slot"));
            var startedMs = long.Parse(Lab.Text(successor["observed"]!, "startedMs"));
            lab.Report($"db.{Lab.Text(old, "slot")} was dead {startedMs - death} ms before its successor started");
            Assert.True(death < startedMs, $"db.{Lab.Text(old, "slot")} ran twice for {death - startedMs} ms");
        }
        Assert.Equal(since, await StatusSinceAsync(spared));
        foreach (var host in hosts)
            (await lab.ScriptAsync("heal", host)).Succeeded();
        (await lab.ScriptAsync("start", hosts[1])).Succeeded();
        await Wait.UntilAsync("all nodes to be ready", async () =>
            (await lab.OrcListAsync("node", "ls")).Count(n => Lab.Text(n!, "status") == "NODE_READY") == Lab.Agents.Length);
        await lab.RemoveStackAsync(Name);
    }

    /// <summary>After a pause of its machine, an agent freezes replicas with a stable identity until a server has
    /// confirmed them. In this test, the agent is killed before that.</summary>
    [Fact]
    public async Task A_replica_that_an_earlier_agent_froze_goes_on_when_a_server_has_confirmed_it()
    {
        (await lab.ApplyAsync(Compose)).Succeeded();
        var replicas = await lab.RunningAsync(Name);
        var (id, host) = (Lab.Text(replicas[0], "id"), await HostAsync(replicas, Lab.Text(replicas[0], "slot")));
        (await RuntimeAsync(host, "pause", id)).Succeeded();
        Assert.Contains("paused", (await RuntimeAsync(host, "state", id)).Succeeded(), StringComparison.Ordinal);
        await lab.AllowSlowRestartsAsync();
        (await lab.ScriptAsync("kill", host)).Succeeded();
        (await lab.ScriptAsync("start", host)).Succeeded();
        await Wait.UntilAsync("the replica to go on", async () =>
            (await RuntimeAsync(host, "state", id)).Succeeded().Contains("running", StringComparison.Ordinal));
        Assert.Contains(await lab.RunningAsync(Name), r => Lab.Text(r, "id") == id);
        await lab.RemoveStackAsync(Name);
    }

    private Task<CommandResult> RuntimeAsync(string host, string verb, string id) => lab.ScriptAsync(
        "run", host, Lab.Program("orc-runtime"), "--root", Path.Combine(lab.Directory, host, "run/runtime"), verb, id);

    /// <summary>Pauses the host's agent for a second, ten times. The node must not count as lost.</summary>
    private async Task PauseAsync(string host)
    {
        var pid = (await lab.ScriptAsync("pid", host)).Succeeded().Trim();
        for (var times = 0; times < 10; times++)
        {
            (await TestCommands.RunAsync("kill", ["-STOP", pid])).Succeeded();
            await Task.Delay(1000);
            (await TestCommands.RunAsync("kill", ["-CONT", pid])).Succeeded();
            await Task.Delay(100);
        }
    }

    /// <summary>Waits until the replica's process has ended, and returns the time in Unix milliseconds. The processes
    /// of all hosts are visible in /proc, because the hosts are only network namespaces.</summary>
    private static async Task<long> DeathAsync(JsonNode replica)
    {
        var process = "/proc/" + Lab.Text(replica["observed"]!, "pid");
        await Wait.UntilAsync($"{process} to end", () => Task.FromResult(!Directory.Exists(process)));
        return DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    }

    private Task<string> HostAsync(IEnumerable<JsonNode> replicas, string slot) => lab.HostnameAsync(Lab.Text(replicas.Single(r => Lab.Text(r, "slot") == slot), "nodeId"));

    private static string Address(IEnumerable<JsonNode> replicas, string slot) =>
        replicas.Single(r => Lab.Text(r, "slot") == slot)["observed"]!["addresses"]!.AsObject().First().Value!.ToString();

    private async Task<string> StatusSinceAsync(string host) =>
        (await lab.OrcListAsync("node", "ls")).Where(n => Lab.Text(n!, "hostname") == host).Select(n => Lab.Text(n!, "status") + Lab.Text(n!, "statusSinceMs")).Single();
}
