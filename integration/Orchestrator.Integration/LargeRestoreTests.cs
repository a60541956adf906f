using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Restores an hour-old backup of 100 services on three new servers with other addresses.</summary>
[Collection(nameof(LargeRestoreTests))]
[CollectionDefinition(nameof(LargeRestoreTests), DisableParallelization = true)]
[Slow(Part.Cluster)]
public sealed class LargeRestoreTests : IAsyncLifetime
{
    private const int Services = 100, Port = 8141;

    private static readonly string[] s_survivors = ["agent1", "agent2"];

    private readonly Lab _lab = new() { ServerCount = 1 };

    private string Backup => Path.Combine(_lab.Laptop, "backup");

    private string Password => Path.Combine(_lab.Laptop, "password");

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact, Trait(Goal.Bench, Goal.Recovery)]
    public async Task All_services_run_again_and_those_of_surviving_workers_lose_no_request()
    {
        Lab.NeedsRoot();
        await BackUpAnHourAgoAsync();
        foreach (var number in Enumerable.Range(1, 10))
            (await _lab.OrcAsync("rollout", "restart", $"many/s{number * 9}")).Succeeded();
        (await _lab.OrcAsync("rollout", "restart", "many/web", "--wait")).Succeeded();
        await Wait.UntilAsync("the rollouts", AreRolloutsCompleteAsync);
        var lost = (await _lab.OrcListAsync("node", "ls")).Single(n => Lab.Text(n!, "hostname") == "agent3")!;
        var kept = Started((await _lab.RunningAsync("many")).Where(r => Lab.Text(r, "nodeId") != Lab.Text(lost, "id")));
        Assert.InRange(kept.Count, Services / 2, Services - 10);
        var requests = await RequestLoop.StartAsync(_lab, Lab.Url("agent1", Port) + "passwd");

        (await _lab.ScriptAsync("power-off", "server1")).Succeeded();
        (await _lab.ScriptAsync("power-off", "agent3")).Succeeded();
        var took = await RestoreAsync(Lab.Text(lost, "id"));

        Goal.Report($"{Services} restored services run", took, 60);
        await requests.AssertNoneFailedAsync();
        Assert.Superset(kept, Started(await _lab.RunningAsync("many")));
    }

    private async Task BackUpAnHourAgoAsync()
    {
        await File.WriteAllTextAsync(Password, "correct horse\n", TestContext.Current.CancellationToken);
        await RestartServerAsync(new()
        {
            ["LD_PRELOAD"] = Directory.GetFiles("/usr/lib/x86_64-linux-gnu/faketime", "libfaketimeMT.so.1").Single(),
            ["FAKETIME"] = "-1h",
            ["FAKETIME_DONT_FAKE_MONOTONIC"] = "1",
        });
        (await _lab.ApplyAsync(Stack(), "--timeout", "120s")).Succeeded();
        (await _lab.OrcAsync("cluster", "backup", Backup, "--password-file", Password)).Succeeded();
        var record = JsonNode.Parse((await _lab.OrcAsync("cluster", "backup", "schedule", "-o", "json")).Succeeded())!;
        var made = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(Lab.Text(record["done"]!, "atMs")));
        Assert.InRange(DateTimeOffset.UtcNow - made, TimeSpan.FromHours(1), TimeSpan.FromHours(1.1));
        await RestartServerAsync([]);
    }

    private async Task RestartServerAsync(Dictionary<string, string> environment)
    {
        (await TestCommands.RunAsync(Lab.Script, ["restart", _lab.Directory, "server1"], environment)).Succeeded();
        await Wait.UntilAsync(
            "the server", async () => (await _lab.OrcAsync("node", "ls")).ExitCode == 0);
    }

    private async Task<TimeSpan> RestoreAsync(string lostNode)
    {
        Directory.CreateDirectory(Path.Combine(_lab.Directory, "server2"));
        var (backup, password) =
            (await _lab.CopyToAsync("server2", Backup), await _lab.CopyToAsync("server2", Password));
        // The new servers must notice the lost worker.
        var clock = Stopwatch.StartNew();
        (await _lab.ScriptAsync("new-servers", "--restore", backup, "--restore-password-file", password)).Succeeded();
        Assert.Contains(
            "orcd agent --join 10.99.0.2:4600\n", File.ReadAllText(Path.Combine(_lab.Directory, "server2/log")),
            StringComparison.Ordinal);
        foreach (var agent in s_survivors)
        {
            (await _lab.ScriptAsync("stop", agent)).Succeeded();
            (await _lab.ScriptAsync("start", agent)).Succeeded();
        }
        await Wait.UntilAsync("all services", async () =>
        {
            var running = (await _lab.RunningAsync("many")).Where(r => Lab.Text(r, "nodeId") != lostNode);
            return running.DistinctBy(r => Lab.Text(r, "service")).Count() == Services;
        });
        return clock.Elapsed;
    }

    private async Task<bool> AreRolloutsCompleteAsync() =>
        (await _lab.OrcListAsync("ps", "many")).Count(r => Lab.State(r!) == "RUNNING") == Services + 1
        && !(await _lab.OrcAsync("service", "ls", "-o", "json")).Succeeded().Contains("ROLLOUT_RUNNING");

    private static string Stack() => $$"""
        name: many
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            command: ["httpd", "-f", "-p", "8000", "-h", "/etc"]
            init: true
            ports: ["{{Port}}:8000"]
            deploy: {replicas: 2, placement: {constraints: [node.hostname != agent3]} }

        """ + string.Concat(Enumerable.Range(1, Services - 1).Select(
            number => $"  s{number}: {{image: '{Lab.Registry}/busybox:1', command: sleep 9999, init: true}}\n"));

    // The start time shows that a container was not restarted.
    private static HashSet<(string, string)> Started(IEnumerable<JsonNode> replicas) =>
        [.. replicas.Select(r => (Lab.Text(r, "id"), Lab.Text(r["observed"]!, "startedMs")))];
}
