using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Loses the only server of a small cluster, and continues with a new one from a backup.</summary>
public sealed class RestoreTests : IAsyncLifetime
{
    private readonly Lab _lab = new() { ServerCount = 1, WorkerCount = 2 };

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task A_restored_cluster_takes_over_its_nodes_and_running_containers()
    {
        Lab.NeedsRoot();
        var (backup, password) = (Path.Combine(_lab.Laptop, "backup"), Path.Combine(_lab.Laptop, "password"));
        await File.WriteAllTextAsync(password, "correct horse\n", TestContext.Current.CancellationToken);
        (await _lab.ApplyAsync(Stack("kept"))).Succeeded();
        (await _lab.OrcAsync("cluster", "backup", backup, "--password-file", password)).Succeeded();
        // All replicas of the backup are replaced, and another stack is added.
        (await _lab.OrcAsync("rollout", "restart", "kept/web", "--wait")).Succeeded();
        (await _lab.ApplyAsync(Stack("late"))).Succeeded();
        var before = Started([.. await _lab.RunningAsync("kept"), .. await _lab.RunningAsync("late")]);
        var requests = await RequestLoop.StartAsync(_lab, Lab.Url("agent1", 8131) + "passwd");
        (await _lab.ScriptAsync("power-off", "server1")).Succeeded();
        Directory.Delete(Path.Combine(_lab.Directory, "server1/data"), recursive: true);
        (await _lab.ScriptAsync("heal", "server1")).Succeeded();
        (backup, password) = (await _lab.CopyToAsync("server1", backup), await _lab.CopyToAsync("server1", password));
        (await _lab.ScriptAsync(
            "start", "server1", "--restore", backup, "--restore-password-file", password)).Succeeded();
        // The former admin.json rests after a restore.
        var context = Path.Combine(_lab.Directory, "server1/data/admin.json");
        await Wait.UntilAsync(() => File.Exists(context), "the new context");
        File.WriteAllText(Path.Combine(_lab.Laptop, "admin.json"), File.ReadAllText(context));
        await Wait.UntilAsync("both nodes are ready", AreNodesReadyAsync);
        (await _lab.OrcAsync("service", "scale", "kept/web", "5", "--wait")).Succeeded();
        await requests.AssertNoneFailedAsync();
        var after = Started([.. await _lab.RunningAsync("kept"), .. await _lab.RunningAsync("late")]);
        Assert.Equal(9, after.Count);
        Assert.Superset(before, after);
        Assert.Contains("orc service rm late/web", (await _lab.OrcAsync("doctor")).Output, StringComparison.Ordinal);
        (await _lab.ApplyAsync(Stack("late"))).Succeeded();
        Assert.Superset(before, Started([.. await _lab.RunningAsync("kept"), .. await _lab.RunningAsync("late")]));
    }

    private static string Stack(string name) => $"""
        name: {name}
        services:
          web:
            image: {Lab.Registry}/busybox:1
            command: ["sh", "-c", "exec httpd -f -p 8000 -h /etc"]
            ports: ["{(name == "kept" ? 8131 : 8132)}:8000"]
            init: true
            x-orc-probes:
              readiness:
                tcp: 8000
            deploy:
              replicas: 4
        """;

    private async Task<bool> AreNodesReadyAsync()
    {
        var nodes = await _lab.OrcAsync("node", "ls", "-o", "json");
        return nodes.ExitCode == 0
            && JsonNode.Parse(nodes.Output)!.AsArray().Count(n => Lab.Text(n!, "status") == "NODE_READY") == 2;
    }

    // The start time shows that a container was not restarted.
    private static HashSet<(string, string)> Started(IReadOnlyList<JsonNode> replicas) =>
        [.. replicas.Select(r => (Lab.Text(r, "id"), Lab.Text(r["observed"]!, "startedMs")))];
}
