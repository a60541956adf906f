using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>
/// Creates a cluster and a single machine with the first release, and upgrades them. The programs of that release are
/// built from the repository's history.
/// </summary>
[Slow(Part.Release)]
public sealed class UpgradeTests : IAsyncDisposable
{
    private const string FirstRelease = "90d4c25";

    // The first release calls a node down after 3 s, which a busy machine can exceed.
    private readonly Lab _lab = new() { Timers = "--node-down-after 30s" };

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task A_cluster_of_the_first_release_keeps_everything_and_works_between_both_releases()
    {
        Lab.NeedsRoot();
        var (old, present) = (await BuildAsync(), Path.GetDirectoryName(Lab.Program("orcd"))!);
        _lab.Programs = old;
        await _lab.InitializeAsync();
        var cluster = new ReleasedCluster(_lab, present);
        await cluster.FillAsync();
        var (before, inside) = (await cluster.ListAsync(), await cluster.LookInsideAsync());

        // Until the last server is upgraded, each one can go back.
        await cluster.StartWithAsync(present, "server3");
        await cluster.StartWithAsync(old, "server3");
        await cluster.StartWithAsync(present, "server3", "agent1", "server2");
        // After this restart, an upgraded server leads one of the first release.
        await cluster.StartWithAsync(old, "server1");
        Assert.Equal(inside, await cluster.LookInsideAsync());
        Assert.Empty(Missing(before, await cluster.ListAsync()));
        await AssertMainCasesPassAsync(_lab);
        _lab.Report("the main cases passed with both releases");
        var refused = await _lab.ApplyAsync(ReleasedCluster.NewFeature);
        Assert.Contains("a server of the cluster runs an earlier release", refused.Error, StringComparison.Ordinal);
        // The cases have drained nodes, so replicas may have moved. The first release's orc leaves out what only new
        // agents report.
        _lab.Programs = old;
        (before, inside) = (await cluster.ListAsync(), await cluster.LookInsideAsync());

        await cluster.StartWithAsync(present, "server1", "agent2", "agent3");
        await Wait.UntilAsync("the new feature to work", async () =>
            (await _lab.ApplyAsync(ReleasedCluster.NewFeature)).ExitCode == 0);
        await _lab.RemoveStackAsync("dotted");
        await Wait.UntilAsync("all servers to have the same state", cluster.IsSameEverywhereAsync);
        Assert.Equal(inside, await cluster.LookInsideAsync());
        var after = await cluster.ListAsync();
        Assert.Empty(Missing(before, after));
        // The first release's orc can also use the new servers.
        _lab.Programs = old;
        Assert.Empty(Missing(await cluster.ListAsync(), after));
        var log = await cluster.StartOldServerAsync("server3");
        Assert.Contains("was it written by a newer version", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_containers_of_a_single_machine_run_on_with_the_next_release()
    {
        Lab.NeedsRoot();
        var directory = $"/tmp/orc-upgrade-{Guid.NewGuid():N}"[..24];
        var programs = await BuildAsync();
        Task<CommandResult> RunAsync(string verb, params string[] arguments) => TestCommands.RunAsync(
            Lab.MachineScript, [verb, directory, .. arguments],
            new Dictionary<string, string> { ["ORC_BIN"] = programs });
        async Task<string> LookAsync() =>
            (await RunAsync("orc", "inspect", "-f", "{{.State.Pid}} {{.State.StartedAt}}", "kept")).Succeeded()
            + (await RunAsync("outside", "curl", "-sS", "http://10.97.0.1:8173/started")).Succeeded()
            + (await RunAsync("orc", "logs", "done")).Succeeded();
        const string image = "127.0.0.1:5000/busybox:1", serve = "date >>/data/started; exec httpd -f -h /data";
        try
        {
            (await RunAsync("up")).Succeeded();
            (await RunAsync("orc", "run", "--name", "done", image, "echo", "hello")).Succeeded();
            (await RunAsync(
                "orc", "run", "-d", "--name", "kept", "--restart", "unless-stopped", "-v", "data:/data",
                "-p", "8173:80", image, "sh", "-c", serve)).Succeeded();
            var before = await LookAsync();
            (await RunAsync("stop")).Succeeded();
            programs = Path.GetDirectoryName(Lab.Program("orcd"))!;
            (await RunAsync("start")).Succeeded();
            Assert.Equal(before, await LookAsync());
            (await RunAsync("orc", "restart", "-t", "1", "kept")).Succeeded();
            (await RunAsync("orc", "rm", "-f", "-v", "kept", "done")).Succeeded();
        }
        finally
        {
            (await RunAsync("down")).Succeeded();
        }
    }

    private static async Task AssertMainCasesPassAsync(Lab lab)
    {
        await new HealingTests(lab).Services_of_a_stack_find_each_other_by_name_across_hosts();
        await new NetworkTests(lab).A_network_with_ipv6_answers_by_it_on_every_node_and_containers_see_their_clients();
        await new RolloutTests(lab).A_canary_waits_to_be_promoted_and_any_version_can_be_returned_to();
        await new SecretTests(lab).A_secret_of_the_cluster_is_created_used_replaced_and_removed();
        await new VolumeTests(lab)
            .A_drained_service_waits_for_its_volume_and_follows_it_to_another_node_with_its_data();
        await new DrainTests(lab).A_drain_loses_no_request_and_waits_until_the_node_is_empty();
        await new ApplyTests(lab).A_migration_that_fails_stops_the_pipeline();
    }

    private static async Task<string> BuildAsync()
    {
        var scripts = Path.GetDirectoryName(Lab.Tool("tools/release.sh"))!;
        var known = await TestCommands.RunAsync("git", ["-C", scripts, "cat-file", "-e", FirstRelease + "^{commit}"]);
        Assert.SkipWhen(known.ExitCode != 0, "this clone has no history; `git fetch --unshallow` gets it");
        return (await TestCommands.RunAsync(Lab.Tool("tools/release.sh"), [FirstRelease])).Succeeded().Trim();
    }

    private static IEnumerable<string> Missing(
        IReadOnlyDictionary<string, JsonNode> before, IReadOnlyDictionary<string, JsonNode> after) =>
        before.SelectMany(list => JsonDifference.Missing(list.Value, after[list.Key], list.Key));
}
