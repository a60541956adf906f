using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Tests scheduled jobs, single runs and deadlines.</summary>
public sealed class JobTests(Lab lab) : LabTest
{
    private string Stack => $"""
        name: {Name}
        services:
          tick:
            image: {Lab.Registry}/busybox:1
            command: ["date"]
            x-orc-cron:
              schedule: "@every 2s"
              keep: 100
          slow:
            image: {Lab.Registry}/busybox:1
            command: ["sleep", "1000"]
            restart: "no"
            stop_grace_period: 1s
            x-orc-deadline: 1s
        """;

    private async Task<List<JsonNode>> RunsAsync() =>
        [.. (await lab.OrcListAsync("service", "ls", Name)).Where(s =>
            s!["run"] is not null && Lab.Text(s["run"]!, "state") == "RUN_SUCCEEDED").Select(s => s!["run"]!)];

    [Fact]
    [AfterGate]
    public async Task A_job_keeps_its_time_when_the_leader_is_killed()
    {
        (await lab.ApplyAsync(Stack, "--detach")).Succeeded();
        await Wait.UntilAsync("two runs", async () => (await RunsAsync()).Count >= 2);
        var single = lab.OrcAsync("run", "--cluster", "--rm", $"{Lab.Registry}/busybox:1", "sh", "-c", "echo begun; sleep 8; echo done; exit 7");
        await Wait.UntilAsync("the single run", async () => (await lab.RunningAsync("run")).Count == 1);
        var leader = await lab.LeaderAsync();
        (await lab.ScriptAsync("kill", leader)).Succeeded();
        await Wait.UntilAsync("a new leader", async () => (await lab.OrcAsync("stack", "ls")).ExitCode == 0);
        var before = (await RunsAsync()).Count;
        await Wait.UntilAsync("three more runs", async () => (await RunsAsync()).Count >= before + 3);

        var times = (await RunsAsync()).Select(r => long.Parse(Lab.Text(r, "scheduledMs"))).Order().ToList();
        lab.Report($"runs at {string.Join(", ", times.Select(t => t % 100_000 / 1000))}");
        Assert.Equal(times.Distinct(), times);
        Assert.All(times, t => Assert.Equal(0, t % 2000));
        var (exitCode, output, _) = await single;
        Assert.Equal((7, "begun\ndone\n"), (exitCode, output));
        Assert.Empty(await lab.OrcListAsync("ps", "run"));
        var slow = Assert.Single(await lab.OrcListAsync("ps", Name, "--service", "slow"))!;
        Assert.Equal("stopped: it ran longer than 1 s (x-orc-deadline)", Lab.Text(slow["observed"]!, "message"));
        (await lab.ScriptAsync("start", leader)).Succeeded();
        await lab.RemoveStackAsync(Name);
    }
}
