using Xunit;

namespace Orchestrator.Integration;

public sealed class AlertMailTests(Lab lab) : LabTest
{
    private const string Image = $"{Lab.Registry}/apps/base:1";

    // The guide to alerts names the cluster, and may have run on the same lab.
    private const string InCluster = "( in prod)?";

    [Fact]
    [Slow(Part.Shipped)]
    [DetectsFailures]
    public async Task A_lost_node_is_one_mail_and_its_return_is_told_although_the_leader_changes()
    {
        var script = Path.Combine(SourceTree.Root, "integration/mail-server.py");
        using var server = TestCommands.Start(
            Lab.Script, ["run", lab.Directory, "client", script, "10.99.0.254", $"{Port}", lab.Laptop]);
        Task<string?> ReadAsync() => server.StandardOutput.ReadLineAsync().WaitAsync(2 * Wait.Limit);
        Assert.Equal("ready", await ReadAsync());
        await PlaceServicesAsync("agent2");
        Assert.Contains("add --ca", (await AddChannelAsync("letter box")).Refused());
        Assert.Contains("credentials invalid", (await AddChannelAsync("wrong", "--ca", "mail.pem")).Refused());
        (await AddChannelAsync("letter box", "--ca", "mail.pem")).Succeeded();
        Assert.Contains("Test message", await ReadAsync());

        (await lab.ScriptAsync("power-off", "agent2")).Succeeded();
        Assert.Matches($"Outage{InCluster}: .*text/plain.*agent2: .*Remedy: .*Effect: ", await ReadAsync());
        await AwaitAlertsAsync("sent to ops");
        await AwaitAlertsAsync("after the loss of agent2");
        await ReplaceLeaderAsync();
        Assert.Contains("agent2 did not answer", (await lab.OrcAsync("logs", "--stack", Name)).Error);
        (await lab.ScriptAsync("heal", "agent2")).Succeeded();
        (await lab.ScriptAsync("start", "agent2")).Succeeded();

        Assert.Matches($"Resolved{InCluster}: agent2 answers again", await ReadAsync());
        Assert.Contains("runs again", await ReadAsync());
        await AwaitAlertsAsync("no problems");
        var withGone = await AddChannelAsync("letter box", "--ca", "mail.pem", "--to", "gone@example.com");
        Assert.Contains("it refuses gone@example.com", withGone.Refused());
        // The address that still exists has got the mail.
        while (!(await ReadAsync())!.Contains("Test message"))
            continue;
        (await lab.OrcAsync("alert", "channel", "rm", "ops")).Succeeded();
    }

    private async Task PlaceServicesAsync(string host)
    {
        (await lab.PushAsync("apps/base:1")).Succeeded();
        (await lab.ApplyAsync($$"""
            name: {{Name}}
            services:
              web: &pinned
                image: {{Image}}
                command: sleep 900
                stop_signal: SIGKILL
                deploy: {replicas: 2, placement: {constraints: [node.hostname=={{host}}]} }
              api: *pinned
            """)).Succeeded();
        await AwaitAlertsAsync("no problems");
    }

    private async Task ReplaceLeaderAsync()
    {
        var leader = await lab.LeaderAsync();
        (await lab.ScriptAsync("kill", leader)).Succeeded();
        await AwaitAlertsAsync($"{leader}: ");
        (await lab.ScriptAsync("start", leader)).Succeeded();
    }

    private Task<CommandResult> AddChannelAsync(string password, params string[] options) => lab.TypeAsync(password,
    [
        "alert", "channel", "email", "ops", "--server", $"10.99.0.254:{Port}", "--user", "orc",
        "--from", "orc@example.com", "--to", "ops@example.com", .. options,
    ]);

    private Task<TimeSpan> AwaitAlertsAsync(string text) => Wait.UntilNoErrorAsync(text, async () =>
        (await lab.OrcAsync("alert", "ls")).Output is var list && list.Contains(text) ? "" : $"> {list}",
        2 * Wait.Limit);
}
