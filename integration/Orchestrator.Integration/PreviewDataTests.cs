using Xunit;

namespace Orchestrator.Integration;

/// <summary>A preview gets the files of a running parent, which a job cleans behind closed routes.</summary>
[Slow(Part.Cluster)]
public sealed class PreviewDataTests(Lab lab) : LabTest
{
    private string Preview => $"{Name}.copy";

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task Copied_data_is_seen_only_when_it_is_clean_and_leaves_only_with_a_permit(string standby)
    {
        (await ApplyAsync(standby, "rm /www/index.html")).Succeeded();
        (await ExecAsync(Name, "echo ann@example.com >/www/index.html")).Succeeded();
        (await lab.OrcAsync("stack", "allow", Name, "preview:data")).Succeeded();

        Assert.NotEqual(0, (await ApplyAsync(standby, "exit 3", "--preview", "copy")).ExitCode);
        Assert.Contains("404", (await GetPreviewAsync()).Error);
        (await ApplyAsync(standby, "sed -i s/ann/nobody/ /www/index.html", "--preview", "copy")).Succeeded();
        await Wait.UntilAsync(async () => (await GetPreviewAsync()).Output == "nobody@example.com\n");

        string[] outside = [$"http://{Lab.Registry}/v2/", Lab.Url("agent1", Port)];
        foreach (var url in outside)
            Assert.False(await ReachesAsync(url), url);
        (await lab.OrcAsync("stack", "allow", Name, "preview:outside")).Succeeded();
        foreach (var url in outside)
            await Wait.UntilAsync(() => ReachesAsync(url));

        (await lab.OrcAsync("stack", "deny", Name, "preview:data")).Succeeded();
        await Wait.UntilAsync(async () => (await lab.RunningAsync(Preview)).Count == 0);
        (await lab.OrcAsync("preview", "rm", "copy")).Succeeded();
        foreach (var agent in Lab.Agents)
            Assert.DoesNotContain(Preview, (await lab.OrcOnAsync(agent, "volume", "ls")).Succeeded());
        Assert.Equal("ann@example.com", await lab.GetAsync("agent1", Port));
    }

    private Task<CommandResult> ApplyAsync(string standby, string cleaning, params string[] flags) =>
        lab.ApplyAsync($$"""
            x-orc-preview: {clean: scrub}
            services:
              web:
                image: {{Lab.Registry}}/busybox:1
                command: httpd -f -h /www
                stop_signal: SIGKILL
                volumes: ["data:/www"]
                ports: ["{{Port}}:80"]
                x-orc-http: {host: {{Name}}.test, port: 80}
              scrub:
                image: {{Lab.Registry}}/busybox:1
                command: [sh, -c, "{{cleaning}}"]
                restart: "no"
                volumes: ["data:/www"]
            volumes: {data: {x-orc-standby: {{standby}} } }
            """, ["-n", Name, .. flags]);

    private Task<CommandResult> ExecAsync(string stack, string script) =>
        lab.OrcAsync("exec", $"{stack}/web", "--", "sh", "-c", script);

    private async Task<bool> ReachesAsync(string url) =>
        (await ExecAsync(Preview, $"timeout 2 wget -qO- {url}")).ExitCode == 0;

    private async Task<CommandResult> GetPreviewAsync() => await lab.ScriptAsync(
        "run", "client", "curl", "-fsS", "--max-time", "20", "-H", $"Host: copy--{Name}.{Name}.test",
        "-u", (await lab.OrcAsync("preview", "password", "copy")).Succeeded().Trim(), Lab.Url("agent1", 80));
}
