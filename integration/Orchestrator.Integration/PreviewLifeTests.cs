using Xunit;

namespace Orchestrator.Integration;

/// <summary>A CI job with a token for one stack makes a preview of it, and removes it.</summary>
public sealed class PreviewLifeTests(Lab lab) : LabTest
{
    private const string Branch = "fix/Ünïcode #1";

    private string _token = "";

    private string Project => Directory.CreateDirectory(Path.Combine(lab.Laptop, Name)).FullName;

    [Fact, Slow(Part.Cluster)]
    public async Task A_preview_reads_the_cache_of_its_parent_and_leaves_nothing_on_a_node_that_was_away()
    {
        _token = (await lab.OrcAsync("token", "create", Name, "--role", $"{Name}=deployer")).Succeeded().Trim();
        WriteProject("parent");
        await JobAsync("apply", "--build-node", "agent1");
        WriteProject("changed");

        await JobAsync("apply", "--preview", Branch);

        var preview = (await lab.OrcListAsync("preview", "ls")).Single()!;
        var (stack, host) = (Lab.Text(preview, "stack"), new Uri($"{preview["addresses"]![0]}").Host);
        var (login, parent) = ((await JobAsync("preview", "password", Branch)).Trim(), $"{Name}.test");
        await Wait.UntilAsync(async () => await GetAsync(host, "page", login) == "changed");
        Assert.Null(await GetAsync(host, "page", "preview:wrong"));
        Assert.Equal("parent", await GetAsync(parent, "page"));
        Assert.Equal($"http://{host}/\n", await GetAsync(host, "data/url", login));
        Assert.Equal(await GetAsync(parent, "before"), await GetAsync(host, "before", login));
        var after = await GetAsync(host, "after", login);
        await JobAsync("apply");
        await Wait.UntilAsync(async () => await GetAsync(parent, "page") == "changed");
        Assert.NotEqual(after, await GetAsync(parent, "after"));

        (await lab.ScriptAsync("kill", "agent1")).Succeeded();
        await JobAsync("preview", "rm", "--detach", Branch);
        (await lab.ScriptAsync("start", "agent1")).Succeeded();
        await JobAsync("preview", "rm", "--force", Branch);

        foreach (var agent in Lab.Agents)
            Assert.DoesNotContain(stack, (await lab.OrcOnAsync(agent, "images")).Succeeded(), StringComparison.Ordinal);
        Assert.Equal([$"{Name}_data"], (await lab.OrcListAsync("volume", "ls")).Select(v => Lab.Text(v!, "name")));
        Assert.Equal($"http://{parent}/\n", await GetAsync(parent, "data/url"));
        Assert.Null(await GetAsync(host, "page", login));
    }

    private void WriteProject(string page)
    {
        File.WriteAllText($"{Project}/page", page);
        File.WriteAllText($"{Project}/Dockerfile", $"""
            FROM {Lab.Registry}/busybox:1
            RUN --mount=type=cache,target=/c mkdir /www && cat /proc/sys/kernel/random/uuid >/www/before
            COPY page /www/built
            RUN cat /proc/sys/kernel/random/uuid >/www/after
            """);
        File.WriteAllText($"{Project}/compose.yaml", $$"""
            services:
              web:
                build: .
                command: [sh, -c, "echo $$URL >/www/data/url && exec httpd -f -h /www"]
                environment: {URL: "http://{{Name}}.test/"}
                stop_signal: SIGKILL
                volumes: ["data:/www/data", "./page:/www/page:ro"]
                x-orc-http: [{host: {{Name}}.test, port: 80}]
                deploy: {placement: {constraints: [node.hostname == agent1]} }
            volumes: {data: }
            """);
    }

    private async Task<string> JobAsync(params string[] arguments) => (await lab.ScriptAsync("run",
    [
        "laptop", "env", "-C", Project, "-u", "ORC_CONTEXT", $"ORC_API_TOKEN={_token}", "ORC_SERVERS=10.99.0.1",
        Lab.Program("orc"), .. arguments,
    ])).Succeeded();

    private async Task<string?> GetAsync(string host, string path, string login = "no:login") => await lab.ScriptAsync(
        "run", "client", "curl", "-sf", "-m", "20", "-u", login, "-H", $"Host: {host}",
        $"http://{Lab.Address("agent1")}/{path}") is { ExitCode: 0 } answer ? answer.Output : null;
}
