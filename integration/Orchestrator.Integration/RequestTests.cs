using Xunit;

namespace Orchestrator.Integration;

/// <summary>
/// A replica leaves the balancers of all nodes before it is stopped, so that no request is sent to an ended replica.
/// </summary>
[Slow(Part.Cluster)]
public sealed class RequestTests(Lab lab) : LabTest
{
    // So many requests in a row reach each backend several times.
    private const int InRow = 40;

    // With an init the program ends at once. Without one, SIGTERM has no effect on the first process of a container.
    private string Web(int version) => $$"""
        name: {{Name}}
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            command: ["sh", "-c", "mkdir -p /tmp/w && hostname > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
            init: true
            environment: ["VERSION={{version}}"]
            ports: ["{{Port}}:8000"]
            healthcheck: { test: [CMD, wget, -qO, /dev/null, "http://127.0.0.1:8000/"], interval: 5s }
            deploy:
              replicas: 6
              update_config: { parallelism: 2 }
        """;

    [Fact]
    public async Task No_request_is_lost_while_a_service_is_scaled_updated_and_moved()
    {
        (await lab.ApplyAsync(Web(1))).Succeeded();
        var requests = await Task.WhenAll([
            .. Lab.Agents.Select(agent => RequestLoop.StartAsync(lab, Lab.Url(agent, Port))),
            RequestLoop.StartAsync(lab, $"http://{await VirtualIpAsync()}:8000/", "agent3"),
        ]);

        await ScaleAsync(2);
        await ScaleAsync(6);
        (await lab.ApplyAsync(Web(2))).Succeeded();
        (await lab.OrcAsync("node", "drain", "agent1")).Succeeded();
        await Wait.UntilAsync("agent1 to be empty", async () => !await IsOnAsync("agent1"));
        await lab.AllowSlowRestartsAsync();
        (await lab.ScriptAsync("kill", "agent2")).Succeeded();
        (await lab.ScriptAsync("start", "agent2")).Succeeded();
        (await lab.OrcAsync("node", "activate", "agent1")).Succeeded();
        foreach (var verb in new[] { "kill", "start" })
            foreach (var server in Lab.Servers)
                (await lab.ScriptAsync(verb, server)).Succeeded();
        await ScaleAsync(3);

        await Task.WhenAll(requests.Select(r => r.AssertNoneFailedAsync()));
        await lab.RemoveStackAsync(Name);
    }

    [Fact, DetectsFailures, Trait(Goal.Bench, Goal.Recovery)]
    public async Task A_machine_that_is_cut_off_gets_no_more_requests()
    {
        (await lab.ApplyAsync(Web(3))).Succeeded();
        var stop = Path.Combine(lab.Laptop, "cut-stop");
        var log = Path.Combine(lab.Laptop, "cut-requests");
        var asking = AskAtTimesAsync($"{Lab.Address("agent3")}:{Port}", log, stop);
        var cutMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        (await lab.ScriptAsync("cut", "agent1")).Succeeded();

        await Wait.UntilAsync("all replicas elsewhere", async () =>
            (await lab.RunningAsync(Name)).Count == 6 && !await IsOnAsync("agent1"));
        var movedMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await Wait.UntilAsync(() => Requests(log).TakeLast(InRow).Count(r => r.Answered && r.AtMs > movedMs) == InRow);
        File.Create(stop).Dispose();
        await asking;
        var requests = Requests(log);
        (await lab.ScriptAsync("heal", "agent1")).Succeeded();
        await Wait.UntilAsync("all nodes to be ready", async () =>
            (await lab.OrcListAsync("node", "ls")).Count(n => Lab.Text(n!, "status") == "NODE_READY") == Lab.Agents.Length);

        var failed = requests.Where(r => !r.Answered).Select(r => r.AtMs - cutMs).ToList();
        Goal.Report("a cut-off node costs the last request", TimeSpan.FromMilliseconds(failed.Max()), 4);
        await lab.RemoveStackAsync(Name);
    }

    private async Task<string> VirtualIpAsync()
    {
        var said = (await lab.OrcAsync("exec", $"{Name}/web.1", "ping", "-c1", "-W1", "web")).Output;
        return said.Split('(', ')')[1];
    }

    private async Task ScaleAsync(int replicas)
    {
        (await lab.OrcAsync("service", "scale", $"{Name}/web", $"{replicas}")).Succeeded();
        await Wait.UntilAsync($"{replicas} replicas", async () => (await lab.RunningAsync(Name)).Count == replicas);
    }

    private async Task<bool> IsOnAsync(string host)
    {
        foreach (var replica in await lab.RunningAsync(Name))
            if (await lab.HostnameAsync(Lab.Text(replica, "nodeId")) == host)
                return true;
        return false;
    }

    /// <summary>Sends requests until the file <paramref name="stop"/> exists, and logs the time and the status of
    /// each.</summary>
    private async Task AskAtTimesAsync(string address, string log, string stop)
    {
        var ask = $"at=$(date +%s%3N); curl -s --max-time 1 -o /dev/null -w \"$at %{{http_code}}\\n\" http://{address}/ >>{log}; sleep 0.05";
        await lab.ScriptAsync("run", "client", "sh", "-c", $"while [ ! -e {stop} ]; do {ask}; done");
    }

    /// <summary>Reads the log of <see cref="AskAtTimesAsync"/>. A request is answered if it got a response within a
    /// second.</summary>
    private static IReadOnlyList<(long AtMs, bool Answered)> Requests(string log)
    {
        var lines = File.Exists(log) ? File.ReadAllText(log).Split('\n')[..^1] : [];
        return [.. lines.Select(line => line.Split(' ')).Select(words => (long.Parse(words[0], System.Globalization.CultureInfo.InvariantCulture), words[1] == "200"))];
    }
}
