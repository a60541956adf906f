using Xunit;

namespace Orchestrator.Integration;

/// <summary>The files beside a compose file reach nodes that share no disk with the laptop.</summary>
public sealed class ProjectFileTests(Lab lab) : LabTest
{
    private string Project => Path.Combine(lab.Laptop, Name);

    [Fact]
    [AfterGate]
    public async Task Files_roll_out_and_return_and_a_directory_with_data_stays()
    {
        var large = string.Concat(Enumerable.Repeat($"key of {Name}\n", 100_000));
        await WriteAsync(
            "[./app.conf:/app.conf, './www:/www:ro', ./data:/data]",
            ("app.conf", "one"), ("www/deep/large", large), ("data/seed", "first"));
        (await ApplyAsync()).Succeeded();
        await InsideAsync("echo row >/data/seed");
        Assert.Contains("nothing changes", (await ApplyAsync()).Succeeded(), StringComparison.Ordinal);

        await WriteAsync(null, ("app.conf", "two"), ("www/new", "page"), ("data/seed", "second"));
        var plan = await lab.OrcAsync("plan", "-f", $"{Project}/compose.yaml");
        var refused = await ApplyAsync();
        Assert.Equal((1, "one"), (refused.ExitCode, await InsideAsync("cat /app.conf")));
        await AcceptAsync(refused);
        var updated = await InsideAsync("cat /app.conf /www/new /data/seed");
        (await lab.OrcAsync("rollout", "undo", $"{Name}/web", "--wait")).Succeeded();

        Assert.Contains($"files of {Project}/www: changed", plan.Succeeded(), StringComparison.Ordinal);
        Assert.Matches("/data is data on .*, because seed was changed there", plan.Error);
        Assert.Equal("twopagerow\n", updated);
        Assert.Equal($"one{large}row\n", await InsideAsync("cat /app.conf /www/*/* /data/seed; test ! -e /www/new"));
        string[] disks = [.. Lab.Servers.Concat(Lab.Agents).Select(host => $"{lab.Directory}/{host}/data")];
        Assert.Empty((await TestCommands.RunAsync("grep", ["-rlsF", $"key of {Name}", .. disks])).Output);
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_path_of_a_node_is_used_and_the_other_nodes_get_the_files()
    {
        await WriteAsync("['./word:/word:ro'], deploy: {mode: global}", ("word", "laptop"));
        (await lab.ScriptAsync("run", "agent2", "sh", "-c", $"mkdir -p {Project}; printf node >{Project}/word"))
            .Succeeded();

        var applied = await ApplyAsync();

        applied.Succeeded();
        Assert.Contains($"{Project}/word that exists on agent2;", applied.Error, StringComparison.Ordinal);
        Assert.Equal(["laptop", "laptop", "node"], (await ReadEverywhereAsync("/word")).Order());
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_writable_directory_follows_until_a_file_is_changed_at_the_stop()
    {
        const string script = "trap \"test -e /conf/save && echo x >/conf/a; exit\" TERM; sleep 9999 & wait";
        await WriteAsync($"[./conf:/conf], entrypoint: [sh, -c, '{script}']", ("conf/a", "one"), ("conf/gone", "old"));
        (await ApplyAsync()).Succeeded();
        await InsideAsync("printf own >/conf/own");
        await WriteAsync(null, ("conf/a", "two"), ("conf/b", "new"));
        await OnLaptopAsync("rm conf/gone");

        var applied = (await ApplyAsync()).Succeeded();
        Assert.Matches(@"changed a\s+new b\s+removed gone", applied);
        Assert.Equal("twonewown", await InsideAsync("cat /conf/*; touch /conf/save"));
        await WriteAsync(null, ("conf/a", "three"));
        var failed = await ApplyAsync();

        Assert.NotEqual(0, failed.ExitCode);
        Assert.Contains("because a was changed there", failed.Error, StringComparison.Ordinal);
        Assert.Equal("x\n", await InsideAsync("cat /conf/a"));
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_service_runs_on_the_node_that_has_its_data()
    {
        await WriteAsync("[./data:/data]", ("data/row", "laptop"));
        var script = $"mkdir -p {Project}/data; printf node >{Project}/data/row";
        (await lab.ScriptAsync("run", "agent2", "sh", "-c", script)).Succeeded();

        (await ApplyAsync()).Succeeded();

        Assert.Equal("node", await InsideAsync("cat /data/row"));
    }

    [Fact, Slow(Part.Cluster)]
    public async Task Bad_files_are_named_and_the_stack_stays()
    {
        await WriteAsync("['./conf:/conf:ro']", ("conf/a", "one"));
        (await ApplyAsync()).Succeeded();
        (string Script, string Error)[] cases =
        [
            ("ln -s /etc/passwd conf/bad", "leaves the project"), ("mkdir -m 0 conf/bad", "is denied"),
            ("truncate -s 1G conf/bad", "more than 64 MiB"), ("rm -r conf", "is no longer on this machine"),
        ];
        foreach (var (script, error) in cases)
        {
            await OnLaptopAsync(script);
            var refused = await ApplyAsync();
            (await TestCommands.RunAsync("rm", ["-rf", $"{Project}/conf/bad"])).Succeeded();
            Assert.NotEqual(0, refused.ExitCode);
            Assert.Matches($"compose.yaml:2: services.web.volumes.0.: .*{error}", refused.Error);
        }
        Assert.Equal("one", await InsideAsync("cat /conf/a"));
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_file_that_its_service_has_changed_is_kept_and_an_unchanged_one_is_removed()
    {
        await WriteAsync("[./state:/state, ./key:/key]", ("state", "new"), ("key", "secret"));
        (await ApplyAsync()).Succeeded();
        await InsideAsync("printf written >/state; chown 5 /key");
        var node = await lab.HostnameAsync(Lab.Text((await lab.RunningAsync(Name)).Single(), "nodeId"));
        await Wait.UntilAsync("the report of the change", async () =>
            (await lab.OrcAsync("volume", "ls", "-o", "json")).Output.Contains("PATH_CHANGED_FILE"));
        await WriteAsync(null, ("state", "newer"), ("key", "other"));

        var refused = await ApplyAsync();
        await AcceptAsync(refused);

        Assert.Contains($"/state was changed on {node}", refused.Error, StringComparison.Ordinal);
        Assert.Equal("writtenother", await InsideAsync("cat /state /key"));
        await lab.RemoveStackAsync(Name);
        await Wait.UntilAsync("the removal of the key", async () =>
            (await lab.ScriptAsync("run", node, "ls", "-A", Project)).Output == "state\n");
    }

    [Fact, DetectsFailures, Slow(Part.Cluster)]
    public async Task Large_files_survive_the_loss_of_any_node()
    {
        await WriteAsync("['./large:/large:ro'], deploy: {replicas: 0}", ("large", new string('x', 5 << 20)));
        (await ApplyAsync()).Succeeded();
        Assert.DoesNotContain("project-files", (await lab.OrcAsync("registry", "images")).Succeeded());
        foreach (var host in Lab.Agents)
        {
            (await lab.ScriptAsync("kill", host)).Succeeded();
            await Wait.UntilAsync("the loss", async () => (await lab.OrcAsync("node", "ls")).Output.Contains("down"));
            (await lab.OrcAsync("service", "scale", $"{Name}/web", "2", "--wait")).Succeeded();
            Assert.All(await ReadEverywhereAsync("/large"), content => Assert.Equal(5 << 20, content.Length));
            (await lab.OrcAsync("service", "scale", $"{Name}/web", "0", "--wait")).Succeeded();
            (await lab.ScriptAsync("start", host)).Succeeded();
            await Wait.UntilAsync("the node", async () => !(await lab.OrcAsync("node", "ls")).Output.Contains("down"));
        }
    }

    private Task<CommandResult> ApplyAsync() => lab.OrcAsync("apply", "-f", $"{Project}/compose.yaml");

    private async Task AcceptAsync(CommandResult refused)
    {
        var risk = refused.Error.Split("--accept ")[^1].Trim();
        (await lab.OrcAsync("apply", "-f", $"{Project}/compose.yaml", "--accept", risk)).Succeeded();
    }

    private async Task<string> InsideAsync(string script) =>
        (await lab.OrcAsync("exec", $"{Name}/web", "sh", "-ec", script)).Succeeded();

    private async Task<string[]> ReadEverywhereAsync(string file) => await Task.WhenAll(
        (await lab.RunningAsync(Name)).Select(async replica =>
            (await lab.OrcAsync("exec", Lab.Text(replica, "id"), "cat", file)).Succeeded()));

    private async Task OnLaptopAsync(string script) =>
        (await lab.ScriptAsync("run", "laptop", "sh", "-ec", $"mkdir -p {Project}; cd {Project}; {script}"))
            .Succeeded();

    private async Task WriteAsync(string? volumes, params (string Name, string Content)[] files)
    {
        await OnLaptopAsync($"mkdir -p {string.Join(' ', files.Select(f => Path.GetDirectoryName($"./{f.Name}")))}");
        foreach (var (name, content) in files)
            await File.WriteAllTextAsync($"{Project}/{name}", content);
        if (volumes is not null)
            await File.WriteAllTextAsync($"{Project}/compose.yaml", $$"""
                services:
                  web: {image: "{{Lab.Registry}}/busybox:1", command: sleep 9999, init: true, volumes: {{volumes}} }
                """);
    }
}
