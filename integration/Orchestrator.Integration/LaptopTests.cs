using System.Diagnostics;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Daily work from a machine that has no agent and no root.</summary>
public sealed class LaptopTests(Lab lab) : LabTest
{
    private string Project => Path.Combine(lab.Laptop, Name);

    [Fact]
    [AfterGate]
    public async Task A_project_is_built_on_a_node_and_its_replica_is_reached_by_cp_top_stats_and_a_port()
    {
        await WriteProjectAsync("RUN --mount=type=secret,id=word cp /run/secrets/word /www/word");

        var applied = await ApplyAsync();
        (await lab.OrcAsync("cp", $"{Project}/page", $"{Name}/web:/www/copy")).Succeeded();
        (await lab.OrcAsync("cp", $"{Name}/web.1:/www/word", $"{Project}/back")).Succeeded();

        applied.Succeeded();
        Assert.Contains("building on node agent", applied.Error, StringComparison.Ordinal);
        Assert.Equal("a secret", File.ReadAllText($"{Project}/back"));
        Assert.Contains("httpd -f", (await lab.OrcAsync("top", $"{Name}/web")).Succeeded(), StringComparison.Ordinal);
        var stats = (await lab.OrcAsync("stats", "--no-stream")).Succeeded();
        Assert.Contains($"{Name}/web.1", stats, StringComparison.Ordinal);
        await using var forward = new Background(lab, "port-forward", $"{Name}/web", ":8000");
        Assert.Equal($"page of {Name}", await GetAsync(await forward.ReadAddressAsync(), "copy"));
    }

    [Fact, Slow(Part.Cluster)]
    public async Task The_next_build_uses_the_cache_of_the_same_node_unless_a_label_names_another()
    {
        await WriteProjectAsync("RUN cat /proc/sys/kernel/random/uuid >/www/word");
        var first = await BuildAsync("--build-node", "agent2");
        var again = await BuildAsync();
        (await lab.OrcAsync("node", "label", "agent3", "orc.build=true")).Succeeded();
        var labelled = await BuildAsync();
        (await lab.OrcAsync("node", "label", "agent3", "orc.build-")).Succeeded();

        Assert.Contains("building on node agent2", again.Error, StringComparison.Ordinal);
        Assert.Equal(first.Succeeded(), again.Succeeded());
        Assert.Contains("building on node agent3", labelled.Error, StringComparison.Ordinal);
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_node_that_fails_during_a_build_is_named_and_the_stack_stays()
    {
        await WriteProjectAsync("");
        (await ApplyAsync()).Succeeded();
        var before = Lab.Text((await lab.RunningAsync(Name)).Single(), "id");
        File.AppendAllText($"{Project}/Dockerfile", $"\nRUN sleep {Port}");

        var applying = ApplyAsync("--build-node", "agent1");
        await Wait.UntilAsync("the step", IsStepRunningAsync);
        (await lab.ScriptAsync("kill", "agent1")).Succeeded();
        var failed = await applying;
        (await lab.ScriptAsync("start", "agent1")).Succeeded();

        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("node agent1 failed or lost its connection", failed.Error, StringComparison.Ordinal);
        Assert.Equal(before, Lab.Text((await lab.RunningAsync(Name)).Single(), "id"));
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_build_ends_on_its_node_when_the_client_leaves()
    {
        await WriteProjectAsync($"RUN sleep {Port}");
        await using (new Background(lab, "build", Project))
            await Wait.UntilAsync("the step", IsStepRunningAsync);
        await Wait.UntilAsync("the end of the step", async () => !await IsStepRunningAsync());
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_forwarded_port_carries_large_answers_and_follows_a_replaced_replica()
    {
        await WriteProjectAsync("RUN seq 3000000 >/www/large");
        (await ApplyAsync()).Succeeded();
        await using var forward = new Background(lab, "port-forward", $"{Name}/web", ":8000");
        var address = await forward.ReadAddressAsync();

        Assert.EndsWith("\n2999999\n3000000\n", await GetAsync(address, "large"), StringComparison.Ordinal);
        (await lab.OrcAsync("rollout", "restart", $"{Name}/web", "--wait")).Succeeded();
        Assert.Equal($"page of {Name}", await GetAsync(address, "page"));
        var unknown = await lab.OrcAsync("port-forward", "nothing", "80");
        Assert.Contains("there is no replica 'nothing'", unknown.Error, StringComparison.Ordinal);
    }

    private async Task<bool> IsStepRunningAsync() =>
        (await TestCommands.RunAsync("pgrep", ["-fx", $"sleep {Port}"])).ExitCode == 0;

    private Task<CommandResult> ApplyAsync(params string[] flags) =>
        lab.OrcAsync(["apply", "-f", $"{Project}/compose.yaml", .. flags]);

    private Task<CommandResult> BuildAsync(params string[] flags) =>
        lab.OrcAsync(["compose", "build", "-f", $"{Project}/compose.yaml", .. flags]);

    private async Task<string> GetAsync(string address, string path) =>
        (await lab.ScriptAsync("run", "laptop", "curl", "-sSf", $"http://{address}/{path}")).Succeeded();

    // The server listens only on loopback, which no other container reaches.
    private async Task WriteProjectAsync(string step)
    {
        (await lab.ScriptAsync("run", "laptop", "mkdir", Project)).Succeeded();
        File.WriteAllText($"{Project}/page", $"page of {Name}");
        File.WriteAllText($"{Project}/word", "a secret");
        File.WriteAllText($"{Project}/Dockerfile", $"FROM {Lab.Registry}/busybox:1\nCOPY page /www/\n{step}");
        File.WriteAllText($"{Project}/compose.yaml", """
            services:
              web: {build: {secrets: [word]}, command: "httpd -f -p 127.0.0.1:8000 -h /www", init: true}
            secrets: {word: {file: word}}
            """);
    }

    private sealed class Background(Lab lab, params string[] arguments) : IAsyncDisposable
    {
        private readonly Process _orc = TestCommands.Start(
            Lab.Script, ["orc", lab.Directory, .. arguments],
            new Dictionary<string, string> { ["ORC_BIN"] = SourceTree.Programs });

        public async Task<string> ReadAddressAsync() =>
            (await _orc.StandardOutput.ReadLineAsync() ?? await _orc.StandardError.ReadToEndAsync()).Split(' ')[0];

        public async ValueTask DisposeAsync()
        {
            _orc.Kill(entireProcessTree: true);
            await _orc.WaitForExitAsync();
            _orc.Dispose();
        }
    }
}
