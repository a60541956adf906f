using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>A stack starts, and keeps its replicas after all kinds of failures.</summary>
public sealed class HealingTests(Lab lab) : LabTest
{
    private static string Web(string stack, int port, int replicas) => $"""
        name: {stack}
        services:
          web:
            image: {Lab.Registry}/busybox:1
            command: ["sh", "-c", "mkdir -p /tmp/w && hostname > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
            ports: ["{port}:8000"]
            stop_grace_period: 1s
            deploy:
              replicas: {replicas}
        """;

    private static string Sleepers(string stack, int replicas) => $"""
        name: {stack}
        services:
          sleeper:
            image: {Lab.Registry}/busybox:1
            command: ["sh", "-c", "while true; do date; sleep 0.2; done"]
            stop_grace_period: 1s
            deploy:
              replicas: {replicas}
        """;

    private async Task<bool> AnswersEverywhereAsync(int port)
    {
        foreach (var agent in Lab.Agents)
            if (await lab.GetAsync(agent, port) is null)
                return false;
        return true;
    }

    private static string Pids(IEnumerable<JsonNode> replicas) =>
        string.Join(" ", replicas.Select(r => Lab.Text(r["observed"]!, "pid")).Order(StringComparer.Ordinal));

    [Fact]
    public async Task A_stack_comes_up_and_answers_through_every_node()
    {
        (await lab.ApplyAsync(Web(Name, Port, 3))).Succeeded();
        Assert.Equal(3, (await lab.RunningAsync(Name)).Count);
        await Wait.UntilAsync("an answer through every node", () => AnswersEverywhereAsync(Port));
        var fromItself =
            await lab.ScriptAsync("run", "agent1", "curl", "-sS", "--max-time", "2", $"http://127.0.0.1:{Port}/");
        Assert.NotEmpty(fromItself.Succeeded());
        await lab.RemoveStackAsync(Name);
    }

    [Fact]
    [AfterGate]
    public async Task Services_of_a_stack_find_each_other_by_name_across_hosts()
    {
        var compose = Web(Name, Port, 3) + $"""

              asker:
                image: {Lab.Registry}/busybox:1
                command: ["sleep", "1000"]
                stop_grace_period: 1s
            """;
        (await lab.ApplyAsync(compose)).Succeeded();
        var answers = new HashSet<string>();
        await Wait.UntilAsync("the virtual IP to reach all three replicas", async () =>
        {
            // The wget of a static busybox cannot resolve names, but its nslookup can.
            var answer = await lab.OrcAsync(
                "exec", $"{Name}/asker.1", "sh", "-c", @"printf 'GET / HTTP/1.0\r\n\r\n' | "
                + "nc -w 2 $(nslookup web | tail -n 3 | sed -n 's/^Address: //p') 8000 | tail -n 1");
            if (answer.ExitCode == 0 && answer.Output.Trim().Length > 0) answers.Add(answer.Output.Trim());
            return answers.Count == 3;
        });
        await lab.RemoveStackAsync(Name);
    }

    [Fact, Trait(Goal.Bench, Goal.Recovery)]
    public async Task A_killed_container_is_replaced_and_serves()
    {
        (await lab.ApplyAsync(Web(Name, Port, 3))).Succeeded();
        await Wait.UntilAsync("answers", () => AnswersEverywhereAsync(Port));
        var victim = (await lab.RunningAsync(Name))[0];
        (await TestCommands.RunAsync("kill", ["-9", Lab.Text(victim["observed"]!, "pid")])).Succeeded();
        var healed = await Wait.UntilAsync("three running without the killed one", async () =>
        {
            var running = await lab.RunningAsync(Name);
            return running.Count == 3 && running.All(r => Lab.Text(r, "id") != Lab.Text(victim, "id"));
        });
        Goal.Report("a killed container is replaced", healed, 2);
        await Wait.UntilAsync("answers", () => AnswersEverywhereAsync(Port));
        await lab.RemoveStackAsync(Name);
    }

    [Fact, DetectsFailures, Trait(Goal.Bench, Goal.Recovery)]
    [AfterGate]
    public async Task Replicas_of_a_cut_off_worker_run_elsewhere_and_exactly_the_asked_number_runs_after_it_heals()
    {
        (await lab.ApplyAsync(Web(Name, Port, 6))).Succeeded();
        var lostNode = (await lab.OrcListAsync("node", "ls")).Where(n => Lab.Text(n!, "hostname") == "agent2").Select(n => Lab.Text(n!, "id")).Single();
        await Wait.UntilAsync("a replica on agent2", async () =>
            (await lab.RunningAsync(Name)).Any(r => Lab.Text(r, "nodeId") == lostNode));
        (await lab.ScriptAsync("cut", "agent2")).Succeeded();
        var moved = await Wait.UntilAsync("six running without agent2", async () =>
            (await lab.RunningAsync(Name)).Count(r => Lab.Text(r, "nodeId") != lostNode) == 6);
        Goal.Report("the replicas of a cut-off node run elsewhere", moved, 25);
        (await lab.ScriptAsync("heal", "agent2")).Succeeded();
        var settled = await Wait.UntilAsync("agent2 ready and six containers in all", async () =>
            await NodeIsReadyAsync("agent2") && await ContainersAsync(Name) == 6);
        lab.Report($"exact again {settled.TotalSeconds:F2} s after the cut healed");
        await lab.RemoveStackAsync(Name);
    }

    [Fact, Slow(Part.Cluster)]
    public async Task All_servers_killed_at_once_come_back_with_the_same_state_and_containers_never_stop()
    {
        (await lab.ApplyAsync(Sleepers(Name, 6))).Succeeded();
        var before = Pids(await lab.RunningAsync(Name));
        await Task.WhenAll(Lab.Servers.Select(s => lab.ScriptAsync("kill", s)));
        foreach (var server in Lab.Servers) (await lab.ScriptAsync("start", server)).Succeeded();
        await Wait.UntilAsync("the cluster to answer", async () => (await lab.OrcAsync("ps", Name)).ExitCode == 0);
        foreach (var replica in await lab.RunningAsync(Name))
            await lab.AwaitAgentOfAsync(replica);
        Assert.Equal(before, Pids(await lab.RunningAsync(Name)));
        await lab.RemoveStackAsync(Name);
    }

    [Fact]
    [AfterGate]
    public async Task A_killed_agent_leaves_its_containers_running_and_their_logs_go_on()
    {
        (await lab.ApplyAsync(Sleepers(Name, 3))).Succeeded();
        var before = await lab.RunningAsync(Name);
        var replica = before[0];
        var host = await lab.HostnameAsync(Lab.Text(replica, "nodeId"));
        await lab.AllowSlowRestartsAsync();
        (await lab.ScriptAsync("kill", host)).Succeeded();
        (await lab.ScriptAsync("start", host)).Succeeded();
        await lab.AwaitAgentOfAsync(replica);
        Assert.Equal(Pids(before), Pids(await lab.RunningAsync(Name)));
        var lines = await LogLinesAsync(Lab.Text(replica, "id"));
        await Wait.UntilAsync("new log lines", async () => await LogLinesAsync(Lab.Text(replica, "id")) > lines);
        await lab.RemoveStackAsync(Name);
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_service_scales_from_3_to_30_to_3()
    {
        (await lab.ApplyAsync(Sleepers(Name, 3))).Succeeded();
        foreach (var replicas in new[] { 30, 3 })
        {
            (await lab.OrcAsync("service", "scale", $"{Name}/sleeper", $"{replicas}")).Succeeded();
            var took = await Wait.UntilAsync($"{replicas} running", async () =>
                (await lab.RunningAsync(Name)).Count == replicas && await ContainersAsync(Name) == replicas);
            lab.Report($"{replicas} replicas after {took.TotalSeconds:F2} s");
        }
        await lab.RemoveStackAsync(Name);
    }

    private async Task<int> LogLinesAsync(string replica) => (await lab.OrcAsync("logs", replica)).Succeeded().Split('\n').Length;

    private async Task<bool> NodeIsReadyAsync(string hostname) =>
        (await lab.OrcListAsync("node", "ls")).Any(n => Lab.Text(n!, "hostname") == hostname && Lab.Text(n!, "status") == "NODE_READY");

    // Counts the containers that run on the hosts, without asking the control plane.
    private async Task<int> ContainersAsync(string stack)
    {
        var known = (await lab.OrcListAsync("ps", stack, "-a")).Select(r => Lab.Text(r!, "id"));
        return known.Sum(id => Lab.Agents.Count(a => Runs(Path.Combine(lab.Directory, a, "run/runtime", id, "state.json"))));
    }

    private static bool Runs(string state)
    {
        try
        {
            return Directory.Exists("/proc/" + Lab.Text(JsonNode.Parse(File.ReadAllText(state))!, "pid"));
        }
        catch (IOException)
        {
            return false;
        }
    }
}
