using Xunit;

namespace Orchestrator.Integration;

/// <summary>Secrets and configs reach the files that containers read.</summary>
public sealed class SecretTests(Lab lab) : LabTest
{
    [Fact]
    [AfterGate]
    public async Task A_changed_secret_rolls_its_service_and_is_on_no_disk()
    {
        var (first, second) = ($"one-{Guid.NewGuid():N}", $"two-{Guid.NewGuid():N}");
        (await ApplyAsync(first)).Succeeded();
        var replica = Assert.Single(await lab.RunningAsync(Name));
        Assert.Equal(first, await InsideAsync("cat", "/run/secrets/key"));
        Assert.Equal("440 7 8", await InsideAsync("stat", "-c", "%a %u %g", "/run/secrets/key"));
        Assert.NotEqual(
            0, (await lab.OrcAsync("exec", $"{Name}/web.1", "sh", "-c", "echo x > /run/secrets/key")).ExitCode);

        // Restarts the agent, which must leave the running container and its secrets unchanged.
        var node = await lab.HostnameAsync(Lab.Text(replica, "nodeId"));
        await lab.AllowSlowRestartsAsync();
        (await lab.ScriptAsync("kill", node)).Succeeded();
        (await lab.ScriptAsync("start", node)).Succeeded();
        await lab.AwaitAgentOfAsync(replica);
        Assert.Equal(first, await InsideAsync("cat", "/run/secrets/key"));
        Assert.Equal(Lab.Text(replica, "id"), Lab.Text(Assert.Single(await lab.RunningAsync(Name)), "id"));

        var applied = (await ApplyAsync(second)).Succeeded();
        Assert.Contains("secret key: changed", applied, StringComparison.Ordinal);
        Assert.DoesNotContain(second, applied, StringComparison.Ordinal);
        Assert.Equal(second, await InsideAsync("cat", "/run/secrets/key"));
        node = await lab.HostnameAsync(Lab.Text(Assert.Single(await lab.RunningAsync(Name)), "nodeId"));
        Assert.Equal($"{node} {Name}_web.1 {second}", await InsideAsync("cat", "/etc/greeting"));

        var disks = Lab.Servers.Concat(Lab.Agents).Select(host => Path.Combine(lab.Directory, host, "data"));
        var found = await TestCommands.RunAsync("grep", ["-rlsF", "-D", "skip", "-e", first, "-e", second, .. disks]);
        Assert.Equal("", found.Output);
        Assert.NotEmpty(await FilesAsync(node));
        await lab.RemoveStackAsync(Name);
        foreach (var agent in Lab.Agents)
            await Wait.UntilAsync($"the files on {agent} to be gone", async () => await FilesAsync(agent) == "");
    }

    [Fact, Slow(Part.Cluster)]
    public async Task After_a_power_cut_a_locked_cluster_starts_what_needs_no_secret_and_the_rest_when_the_key_is_typed()
    {
        (await ApplyAsync("locked away")).Succeeded();
        var key = (await lab.OrcAsync("cluster", "lock")).Succeeded().Split('\n').Single(l => l.StartsWith("  ORC-1-unlock-", StringComparison.Ordinal));
        try
        {
            await Wait.UntilAsync("no server to have the key on disk", () => Task.FromResult(
                !Lab.Servers.Any(s => File.Exists(Path.Combine(lab.Directory, s, "data/server/data.key")))));
            await Task.WhenAll(Lab.Servers.Select(s => lab.ScriptAsync("kill", s)));
            await Task.WhenAll(Lab.Servers.Select(s => lab.ScriptAsync("start", s)));

            await Wait.UntilAsync("all servers to say that they are locked", async () => (await lab.OrcAsync(
                "node", "ls")).Error.Contains("server1, server2, server3 locked", StringComparison.Ordinal));
            (await lab.OrcAsync("service", "scale", $"{Name}/web", "2")).Succeeded();
            (await lab.ApplyAsync(Compose("plain", "", ""))).Succeeded();
            await Wait.UntilAsync("the replica to say what it waits for", async () =>
                (await lab.OrcAsync("ps", Name)).Output.Contains("orc cluster unlock", StringComparison.Ordinal));
            Assert.Single(await lab.RunningAsync(Name));

            (await lab.TypeAsync(key + "\n", "cluster", "unlock")).Succeeded();
            var waited =
                await Wait.UntilAsync("the replica to start", async () => (await lab.RunningAsync(Name)).Count == 2);
            lab.Report($"started {waited.TotalSeconds:F1} s after the key was typed");
        }
        finally
        {
            // Other tests also need secrets, and for those the cluster must be unlocked.
            await lab.TypeAsync(key + "\n", "cluster", "unlock");
            (await lab.OrcAsync("cluster", "lock", "--off")).Succeeded();
            foreach (var stack in new[] { Name, "plain" })
                await lab.OrcAsync("stack", "rm", stack);
            await Wait.UntilAsync("the stacks to be gone", async () =>
                (await lab.OrcListAsync("ps", Name)).Count + (await lab.OrcListAsync("ps", "plain")).Count == 0);
        }
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_secret_of_the_cluster_is_created_used_replaced_and_removed()
    {
        var file = Path.Combine(lab.Laptop, "shared.key");
        await File.WriteAllTextAsync(file, "v1", TestContext.Current.CancellationToken);
        (await lab.OrcAsync("secret", "create", "shared", file)).Succeeded();
        Assert.Contains(await lab.OrcListAsync("secret", "ls"), s => s!.ToJsonString().Contains("\"shared\"", StringComparison.Ordinal));
        var compose = Compose(Name, "secrets: [shared]", "secrets: { shared: { external: true } }");
        (await lab.ApplyAsync(compose)).Succeeded();
        var refused = await lab.OrcAsync("secret", "rm", "shared");
        Assert.Equal((1, $"orc: secret shared: service {Name}/web uses it; remove it there first\n"),
            (refused.ExitCode, refused.Error));
        await File.WriteAllTextAsync(file, "v2", TestContext.Current.CancellationToken);
        (await lab.OrcAsync("secret", "create", "--replace", "shared", file)).Succeeded();
        (await lab.ApplyAsync(compose)).Succeeded();
        Assert.Equal("v2", (await lab.OrcAsync("exec", $"{Name}/web.1", "cat", "/run/secrets/shared")).Succeeded());
        await lab.RemoveStackAsync(Name);
        (await lab.OrcAsync("secret", "rm", "shared")).Succeeded();
        Assert.DoesNotContain(await lab.OrcListAsync("secret", "ls"), s => s!.ToJsonString().Contains("\"shared\"", StringComparison.Ordinal));
    }

    private async Task<CommandResult> ApplyAsync(string value)
    {
        await File.WriteAllTextAsync(Path.Combine(lab.Laptop, "vault.key"), value);
        return await lab.ApplyAsync(Compose(
            Name, "secrets: [ { source: key, uid: \"7\", gid: \"8\", mode: 0440 } ]\n"
                + "    configs: [ { source: greeting, target: /etc/greeting } ]",
            "secrets: { key: { file: ./vault.key } }\nconfigs: { greeting: { template_driver: golang, content: '{{.Node.Hostname}} {{.Service.Name}}.{{.Task.Slot}} {{secret \"key\"}}' } }"));
    }

    private static string Compose(string stack, string uses, string declares) =>
        $"name: {stack}\nservices:\n  web:\n    image: {Lab.Registry}/busybox:1\n    command: [sleep, \"1000\"]\n    stop_grace_period: 1s\n    {uses}\n{declares}\n";

    private async Task<string> InsideAsync(params string[] command) =>
        (await lab.OrcAsync(["exec", $"{Name}/web.1", .. command])).Succeeded().Trim();

    private async Task<string> FilesAsync(string agent) =>
        (await lab.ScriptAsync("run", agent, "ls", "-A", Path.Combine(lab.Directory, agent, "run/secrets"))).Output;
}
