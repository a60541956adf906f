using Xunit;

namespace Orchestrator.Integration;

/// <summary>Tests <c>orcd leave</c>, which removes a worker from its cluster, and <c>orc</c> on a worker without the
/// administrator's context.</summary>
[Slow(Part.Cluster)]
public sealed class LeaveTests(Lab lab) : LabTest
{
    private const string Host = "agent3";

    // Lists everything that an agent can have made. The lab's own bridge and cables do not match.
    private const string FindTraces = """
        ip -o link | grep -o 'orc[-0-9a-z]*'
        ip rule | grep -v 'lookup \(local\|main\|default\)'
        ip route show table all | grep orc
        nft list tables | grep orchestrator
        grep -o "$1/run/[^ ]*" /proc/self/mountinfo
        find /sys/fs/cgroup -type d -name "$2"
        grep -la "[/]${1#/}/" /proc/[0-9]*/cmdline 2>/dev/null
        true
        """;

    [Fact]
    public async Task A_worker_lists_its_own_containers_and_removes_everything_when_it_leaves()
    {
        (await lab.ApplyAsync(Everywhere(Name))).Succeeded();
        var listed = await OrcOnHostAsync("ps");
        Assert.Contains("web.", listed.Succeeded(), StringComparison.Ordinal);
        Assert.Contains("this list shows only this machine", listed.Error, StringComparison.Ordinal);
        Assert.Contains("an agent is still running with", (await LeaveAsync()).Error, StringComparison.Ordinal);
        Assert.Contains("orc", await TracesAsync(), StringComparison.Ordinal);

        (await OrcOnHostAsync("run", "-d", "--name", "by-hand", $"{Lab.Registry}/busybox:1", "sleep", "1000"))
            .Succeeded();
        (await lab.ScriptAsync("stop", Host)).Succeeded();
        try
        {
            Assert.Contains("started here with `orc run` (1)", (await LeaveAsync()).Error, StringComparison.Ordinal);
            (await lab.ScriptAsync("start", Host)).Succeeded();
            await Wait.UntilAsync(
                "the container to be removed",
                async () => (await OrcOnHostAsync("rm", "-f", "by-hand")).ExitCode == 0);
            (await lab.ScriptAsync("stop", Host)).Succeeded();
            (await LeaveAsync()).Succeeded();

            Assert.Equal("", await TracesAsync());
            Assert.Null(await StatusAsync());
        }
        finally
        {
            await lab.ScriptAsync("start", Host);
            // Other tests need the port, also after a failure.
            await lab.OrcAsync("stack", "rm", Name);
        }
        await Wait.UntilAsync("the machine to be a node again", async () => await StatusAsync() == "NODE_READY");
        await AwaitRemovalAsync(Name);
    }

    [Fact, DetectsFailures]
    public async Task Without_servers_a_worker_leaves_only_by_force_and_names_the_remaining_step()
    {
        (await lab.ApplyAsync(Everywhere(Name))).Succeeded();
        var id = Lab.Text((await lab.OrcListAsync("node", "ls")).Single(n => Lab.Text(n!, "hostname") == Host)!, "id");
        (await lab.ScriptAsync("stop", Host)).Succeeded();
        try
        {
            (await lab.ScriptAsync("cut", Host)).Succeeded();
            var before = await TracesWithoutProcessesAsync();
            var refused = await LeaveAsync();
            Assert.Equal(1, refused.ExitCode);
            Assert.Contains("no server answers", refused.Error, StringComparison.Ordinal);
            Assert.Equal(before, await TracesWithoutProcessesAsync());

            var left = (await LeaveAsync("--force")).Succeeded();

            Assert.Contains($"orc node rm --force {id}", left, StringComparison.Ordinal);
            Assert.Equal("", await TracesAsync());
            // The machine has not joined again, so there is nothing more to remove.
            (await LeaveAsync()).Succeeded();
        }
        finally
        {
            await lab.ScriptAsync("heal", Host);
            await lab.ScriptAsync("start", Host);
            // Other tests need the port, also after a failure.
            await lab.OrcAsync("stack", "rm", Name);
        }
        (await lab.OrcAsync("node", "rm", "--force", id)).Succeeded();
        await Wait.UntilAsync("the machine to be another node", async () => await StatusAsync() == "NODE_READY");
        await AwaitRemovalAsync(Name);
    }

    /// <summary>Runs orc on the host without the administrator's context.</summary>
    private Task<CommandResult> OrcOnHostAsync(params string[] command) =>
        OnHostAsync(["env", $"ORC_ENGINE={Data("run/engine.sock")}", Lab.Program("orc"), .. command]);

    private Task<CommandResult> OnHostAsync(params string[] command) => lab.ScriptAsync("run", [Host, .. command]);

    private Task<CommandResult> LeaveAsync(params string[] flags) => OnHostAsync([
        Lab.Program("orcd"), "leave", "--data-dir", Data("data"), "--run-dir", Data("run"), "--cgroup-parent", Group,
        .. flags,
    ]);

    private async Task<string> TracesAsync() =>
        (await OnHostAsync("bash", "-c", FindTraces, "find-traces", Data(""), Group)).Succeeded();

    /// <summary>Leaves out processes, because those that start containers end by themselves after a moment.</summary>
    private async Task<IEnumerable<string>> TracesWithoutProcessesAsync() =>
        (await TracesAsync()).Split('\n').Where(line => !line.StartsWith("/proc/", StringComparison.Ordinal));

    private Task<TimeSpan> AwaitRemovalAsync(string stack) => Wait.UntilAsync(
        $"stack {stack} to be gone", async () => (await lab.OrcListAsync("ps", stack)).Count == 0);

    private async Task<string?> StatusAsync()
    {
        var node = (await lab.OrcListAsync("node", "ls")).SingleOrDefault(n => Lab.Text(n!, "hostname") == Host);
        return node is null ? null : Lab.Text(node, "status");
    }

    private string Data(string name) => Path.Combine(lab.Directory, Host, name).TrimEnd('/');

    private string Group => $"{File.ReadAllText(Path.Combine(lab.Directory, "prefix")).Trim()}-{Host}";

    private string Everywhere(string stack) => $$"""
        name: {{stack}}
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            command: ["httpd", "-f", "-p", "8000"]
            stop_grace_period: 1s
            ports: ["{{Port}}:8000"]
            deploy: {mode: global}
            x-orc-http: {host: leaving.example.com, port: 8000}
        """;
}
