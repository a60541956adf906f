using Xunit;

namespace Orchestrator.Machine;

/// <summary>Tests restarts, pauses, changed limits, health checks and events of containers, also when the agent is
/// restarted.</summary>
public sealed class LifeTests : MachineTest
{
    private readonly Machine _machine;

    public LifeTests(Machine machine)
    {
        Machine.NeedsRoot();
        _machine = machine;
    }

    [Fact]
    public async Task A_container_starts_again_with_its_files_and_its_log()
    {
        var name = await _machine.BackgroundAsync("echo run >> /runs; cat /runs | wc -l");
        (await _machine.OrcAsync("wait", name)).Succeeded();
        (await _machine.OrcAsync("start", name)).Succeeded();
        (await _machine.OrcAsync("wait", name)).Succeeded();
        Assert.Equal("1\n2\n", (await _machine.OrcAsync("logs", name)).Succeeded());
        Assert.Equal("3\n", (await _machine.OrcAsync("start", "-a", name)).Succeeded());
        await _machine.RemoveAsync(name);
    }

    [Fact]
    public async Task A_container_can_be_stopped_restarted_and_renamed()
    {
        var name = await _machine.BackgroundAsync("trap 'exit 4' TERM; while true; do sleep 0.05; done");
        var before = await _machine.InspectAsync(name, "{{.State.Pid}}");
        (await _machine.OrcAsync("restart", name)).Succeeded();
        Assert.NotEqual(before, await _machine.InspectAsync(name, "{{.State.Pid}}"));
        (await _machine.OrcAsync("rename", name, "renamed")).Succeeded();
        (await _machine.OrcAsync("stop", "renamed")).Succeeded();
        Assert.Equal("exited 4", await _machine.InspectAsync("renamed", "{{.State.Status}} {{.State.ExitCode}}"));
        await _machine.RemoveAsync("renamed");
    }

    [Fact]
    public async Task A_paused_container_makes_no_progress()
    {
        const string Counting = "i=0; while true; do i=$((i+1)); echo $i > /n; done";
        var name = await _machine.BackgroundAsync(Counting);
        var witness = await _machine.BackgroundAsync(Counting);
        (await _machine.OrcAsync("pause", name)).Succeeded();
        Assert.Contains("(Paused)", (await _machine.OrcAsync("ps")).Succeeded(), StringComparison.Ordinal);
        Assert.Contains("paused", (await _machine.OrcAsync("exec", name, "true")).Refused(), StringComparison.Ordinal);
        var (file, beside) = (await CountOfAsync(name), await CountOfAsync(witness));
        var first = await File.ReadAllTextAsync(file);
        // Another container makes progress meanwhile, so this one had enough time for it.
        var passed = new HashSet<string>();
        await Wait.UntilAsync("another container to get on", async () =>
            passed.Add(await File.ReadAllTextAsync(beside)) && passed.Count >= 10);
        Assert.Equal(first, await File.ReadAllTextAsync(file));
        (await _machine.OrcAsync("unpause", name)).Succeeded();
        await Wait.UntilAsync("it to go on", async () => await File.ReadAllTextAsync(file) != first);
        await _machine.RemoveAsync(name);
        await _machine.RemoveAsync(witness);
    }

    private async Task<string> CountOfAsync(string name) => $"/proc/{await _machine.InspectAsync(name, "{{.State.Pid}}")}/root/n";

    [Fact]
    public async Task Limits_of_a_running_container_can_be_changed()
    {
        var name = await _machine.BackgroundAsync("sleep 1000", "-m", "64m", "--pids-limit", "50");
        (await _machine.OrcAsync("update", "-m", "128m", "--memory-swap", "128m", "--pids-limit", "60", "--cpus", "0.5", name)).Succeeded();
        Assert.Equal("134217728 60 500000000", await _machine.InspectAsync(name, "{{.HostConfig.Memory}} {{.HostConfig.PidsLimit}} {{.HostConfig.NanoCpus}}"));
        Assert.Contains("/ 128 MiB", (await _machine.OrcAsync("stats", "--no-stream", name)).Succeeded(), StringComparison.Ordinal);
        (await _machine.OrcAsync("update", "-m", "32m", "--memory-swap", "32m", name)).Succeeded();
        Assert.Contains("/ 32 MiB", (await _machine.OrcAsync("stats", "--no-stream", name)).Succeeded(), StringComparison.Ordinal);
        Assert.Contains("sleep 1000", (await _machine.OrcAsync("top", name)).Succeeded(), StringComparison.Ordinal);
        // The value 0 removes the limits.
        (await _machine.OrcAsync("update", "-m", "0", "--pids-limit", "0", "--cpus", "0", name)).Succeeded();
        Assert.Equal("0 0 0", await _machine.InspectAsync(name, "{{.HostConfig.Memory}} {{.HostConfig.PidsLimit}} {{.HostConfig.NanoCpus}}"));
        Assert.DoesNotContain("/ 32 MiB", (await _machine.OrcAsync("stats", "--no-stream", name)).Succeeded(), StringComparison.Ordinal);
        await _machine.RemoveAsync(name);
    }

    [Fact]
    public async Task Health_shows_the_result_of_the_check()
    {
        var name = await _machine.BackgroundAsync("touch /ok; sleep 1000", "--health-cmd", "test -e /ok", "--health-interval", "200ms", "--health-retries", "2", "--health-timeout", "2s");
        await Wait.UntilAsync("it to be healthy", async () =>
            await _machine.InspectAsync(name, "{{.State.Health.Status}}") == "healthy");
        (await _machine.OrcAsync("exec", name, "rm", "/ok")).Succeeded();
        await Wait.UntilAsync("it to be unhealthy", async () =>
            await _machine.InspectAsync(name, "{{.State.Health.Status}}") == "unhealthy");
        Assert.Equal("running", await _machine.InspectAsync(name, "{{.State.Status}}"));
        await _machine.RemoveAsync(name);
    }

    [Fact]
    public async Task Health_checks_stop_while_a_container_is_paused()
    {
        string[] check = ["--health-cmd", "true", "--health-interval", "100ms", "--health-retries", "1", "--health-timeout", "200ms"];
        var name = await _machine.BackgroundAsync("sleep 1000", check);
        await Wait.UntilAsync("it to be healthy", async () =>
            await _machine.InspectAsync(name, "{{.State.Health.Status}}") == "healthy");
        (await _machine.OrcAsync("pause", name)).Succeeded();
        // Another container fails its probes meanwhile, so this one would have had enough time to fail, too.
        string[] failing = ["--health-cmd", "false", "--health-interval", "200ms", "--health-retries", "5", "--health-timeout", "1s"];
        var witness = await _machine.BackgroundAsync("sleep 1000", failing);
        await Wait.UntilAsync("the other to be unhealthy", async () =>
            await _machine.InspectAsync(witness, "{{.State.Health.Status}}") == "unhealthy");
        Assert.Equal("healthy", await _machine.InspectAsync(name, "{{.State.Health.Status}}"));
        (await _machine.OrcAsync("unpause", name)).Succeeded();
        await _machine.RemoveAsync(name);
        await _machine.RemoveAsync(witness);
    }

    [Fact]
    public async Task A_restart_policy_keeps_its_limit_and_ignores_stopped_containers()
    {
        var failing = await _machine.BackgroundAsync("exit 2", "--restart", "on-failure:2");
        await Wait.UntilAsync("two restarts", async () =>
            await _machine.InspectAsync(failing, "{{.RestartCount}} {{.State.Status}}") == "2 exited");
        var always = await _machine.BackgroundAsync("sleep 1000", "--restart", "always");
        var pid = await _machine.InspectAsync(always, "{{.State.Pid}}");
        await TestCommands.RunAsync("kill", ["-KILL", pid]);
        await Wait.UntilAsync("another process", async () =>
            await _machine.InspectAsync(always, "{{.State.Status}} {{.State.Pid}}") is var now
            && now.StartsWith("running", StringComparison.Ordinal) && now != $"running {pid}");
        (await _machine.OrcAsync("stop", "-t", "0", always)).Succeeded();
        Assert.Equal("exited", await _machine.InspectAsync(always, "{{.State.Status}}"));
        await _machine.RemoveAsync(failing, always);
    }

    [Fact]
    public async Task Events_report_the_life_of_a_container()
    {
        var name = await _machine.BackgroundAsync("exit 6");
        (await _machine.OrcAsync("wait", name)).Succeeded();
        await _machine.RemoveAsync(name);
        var events = (await _machine.OrcAsync("events", "--since", "10m", "--until", "1ms", "-f", $"container={name}")).Succeeded();
        Assert.Equal(["create", "start", "die", "destroy"], events.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => l.Split(' ')[2]));
        Assert.Contains("exitCode=6", events, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Containers_survive_the_agent_and_policies_apply_after_a_crash_of_the_machine()
    {
        var plain = await _machine.BackgroundAsync("echo up; sleep 1000");
        var always = await _machine.BackgroundAsync("sleep 1000", "--restart", "unless-stopped", "-p", "18080:80");
        var stopped = await _machine.BackgroundAsync("sleep 1000", "--restart", "unless-stopped");
        (await _machine.OrcAsync("stop", "-t", "0", stopped)).Succeeded();
        var pid = await _machine.InspectAsync(plain, "{{.State.Pid}}");
        (await _machine.ScriptAsync("kill")).Succeeded();
        (await _machine.ScriptAsync("start")).Succeeded();
        Assert.Equal($"running {pid}", await _machine.InspectAsync(plain, "{{.State.Status}} {{.State.Pid}}"));
        Assert.Equal("up\n", (await _machine.OrcAsync("logs", plain)).Succeeded());
        (await _machine.ScriptAsync("crash")).Succeeded();
        (await _machine.ScriptAsync("start")).Succeeded();
        await Wait.UntilAsync("the policy to hold", async () =>
            await _machine.InspectAsync(always, "{{.State.Status}}") == "running");
        Assert.Equal("exited", await _machine.InspectAsync(plain, "{{.State.Status}}"));
        Assert.Equal("exited", await _machine.InspectAsync(stopped, "{{.State.Status}}"));
        (await _machine.OrcAsync("start", plain)).Succeeded();
        Assert.Equal("running", await _machine.InspectAsync(plain, "{{.State.Status}}"));
        await _machine.RemoveAsync(plain, always, stopped);
    }

    [Fact]
    public async Task Prune_removes_ended_containers()
    {
        var ended = await _machine.BackgroundAsync("true", "--label", "prune=me");
        (await _machine.OrcAsync("wait", ended)).Succeeded();
        var id = await _machine.InspectAsync(ended, "{{.Id}}");
        Assert.Equal(id + "\n", (await _machine.OrcAsync("container", "prune", "-f", "--filter", "label=prune=me")).Succeeded());
        (await _machine.OrcAsync("inspect", "--type", "container", ended)).Refused();
    }
}
