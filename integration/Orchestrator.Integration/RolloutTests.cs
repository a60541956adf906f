using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>
/// A failed update of a plain file is rolled back and reports the reason, while the service continues to serve.
/// </summary>
[Slow(Part.Cluster)]
public sealed class RolloutTests(Lab lab) : LabTest
{
    private const string Serve = "mkdir -p /tmp/w && hostname > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w";
    private const string Crash = "[sh, -c, 'echo no database; exit 3']";
    private const string Check = "healthcheck: {test: [CMD, wget, -qO-, 'http://127.0.0.1:8000/'], interval: 1s}";

    [Theory]
    [InlineData("[\"/no/such/program\"]", "", "web.1 failed")]
    [InlineData(Crash, Check, "exit code 3")]
    [InlineData("[\"sh\", \"-c\", \"exec sleep 1000\"]",
        "healthcheck: {test: [CMD, \"false\"], interval: 200ms, retries: 2}", "web.1 failed")]
    public async Task A_bad_version_is_rolled_back_by_itself_while_the_service_serves(
        string command, string more, string why)
    {
        var before = await StartGoodVersionAsync();
        var requests = await RequestLoop.StartAsync(lab, Lab.Url("agent1", Port));
        await AssertRolledBackAsync(Web(Name, Port, command, more), why, before);
        await requests.AssertNoneFailedAsync();
    }

    /// <summary>Without a check, the new replica gets traffic until it has crashed, so requests may fail.</summary>
    [Fact]
    public async Task A_version_that_crashes_is_rolled_back_without_a_health_check()
    {
        var before = await StartGoodVersionAsync();
        // The end of a container waits until its disk is flushed, so data of earlier tests would hide the crash.
        (await TestCommands.RunAsync("sync", ["--file-system", lab.Directory])).Succeeded();
        await AssertRolledBackAsync(Web(Name, Port, Crash, ""), "exit code 3", before);
        await Wait.UntilAsync(async () => await lab.GetAsync("agent1", Port) is not null);
    }

    [Fact]
    public async Task A_canary_waits_to_be_promoted_and_any_version_can_be_returned_to()
    {
        (await lab.ApplyAsync(Versioned(Name, "one"))).Succeeded();
        (await lab.ApplyAsync(Versioned(Name, "two"))).Succeeded();
        Assert.Contains("waits to be promoted; 1 of 3 replicas run version 2", await StatusAsync($"{Name}/web"),
            StringComparison.Ordinal);
        (await lab.OrcAsync("rollout", "promote", $"{Name}/web", "--wait")).Succeeded();
        await AwaitCompleteAsync($"{Name}/web", 2);
        (await lab.OrcAsync("rollout", "undo", $"{Name}/web", "--to", "1", "--wait")).Succeeded();
        await AwaitCompleteAsync($"{Name}/web", 1);
        var refused = await lab.OrcAsync("rollout", "undo", $"{Name}/web", "--to", "7");
        Assert.Equal(
            (1, $"orc: service {Name}/web: version 7 is not kept; there are 2\n"), (refused.ExitCode, refused.Error));
        await lab.RemoveStackAsync(Name);
    }

    /// <summary>Returns the ids of the replicas.</summary>
    private async Task<string> StartGoodVersionAsync()
    {
        (await lab.ApplyAsync(Web(Name, Port, $"[\"sh\", \"-c\", \"{Serve}\"]", ""))).Succeeded();
        // An update can be rolled back only to a version whose rollout is complete.
        await AwaitCompleteAsync($"{Name}/web", 1);
        return Ids(await lab.RunningAsync(Name));
    }

    private async Task AssertRolledBackAsync(string compose, string why, string replicasBefore)
    {
        var applied = await lab.ApplyAsync(compose);
        Assert.Equal(1, applied.ExitCode);
        Assert.Contains("version 2 was rolled back to 1", applied.Error, StringComparison.Ordinal);
        Assert.Contains(why, applied.Error, StringComparison.Ordinal);
        await AwaitCompleteAsync($"{Name}/web", 1);
        // The new replicas were started first, so the two old ones were never stopped.
        Assert.Equal(replicasBefore, Ids(await lab.RunningAsync(Name)));
    }

    private Task<TimeSpan> AwaitCompleteAsync(string service, int version) =>
        Wait.UntilAsync($"version {version} to be complete", async () =>
            (await StatusAsync(service)).Contains($"version {version} is complete", StringComparison.Ordinal));

    private async Task<string> StatusAsync(string service) => (await lab.OrcAsync("rollout", "status", service)).Output;

    private static string Ids(IEnumerable<JsonNode> replicas) => string.Join(" ", replicas.Select(r => Lab.Text(r, "id")).Order(StringComparer.Ordinal));

    private static string Versioned(string stack, string version) => $"""
        name: {stack}
        services:
          web:
            image: {Lab.Registry}/busybox:1
            command: ["sleep", "1000"]
            environment: ["VERSION={version}"]
            stop_grace_period: 100ms
            deploy:
              replicas: 3
              update_config:
                x-orc-canary: 1
        """;

    private static string Web(string stack, int port, string command, string more) => $"""
        name: {stack}
        services:
          web:
            image: {Lab.Registry}/busybox:1
            command: {command}
            ports: ["{port}:8000"]
            stop_grace_period: 1s
            {more}
            deploy:
              replicas: 2
        """;
}
