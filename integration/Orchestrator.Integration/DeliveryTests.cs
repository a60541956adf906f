using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>A CI job has only a token for one stack, and the address of a server.</summary>
public sealed class DeliveryTests(Lab lab) : LabTest
{
    private const string Base = $"{Lab.Registry}/delivery/base:1";

    private string Project => Directory.CreateDirectory(Path.Combine(lab.Laptop, Name)).FullName;

    [Fact]
    [AfterGate]
    public async Task A_job_builds_and_deploys_and_fails_if_the_rollout_does()
    {
        var token = await CreateTokenAsync(Name);
        Write("page", "from the project");
        Write("Dockerfile", $"FROM {Base}\nCMD httpd -f -p 80 -h /www");
        Write("compose.yaml", $$"""
            services:
              web:
                build: .
                stop_signal: SIGKILL
                restart: "no"
                ports: ["{{Port}}:80"]
                volumes: ["./page:/www/index.html:ro"]
            """);

        (await JobAsync(token, "apply")).Succeeded();
        Write("Dockerfile", $"FROM {Base}\nCMD echo no database && false");
        Assert.Contains("web.1 | no database", (await JobAsync(token, "apply", "--settle", "30s")).Refused());
        (await lab.OrcAsync("cluster", "rotate-key")).Succeeded();
        (await JobAsync(token, "stack", "rollback", Name)).Succeeded();

        await Wait.UntilAsync(async () => await lab.GetAsync("agent1", Port) == "from the project");
        Assert.DoesNotContain("files of", (await JobAsync(token, "plan")).Succeeded());
        Assert.Contains("lacks the right shell", (await JobAsync(token, "exec", "web", "id")).Refused());
        var audit = (await lab.OrcAsync("audit", "--stack", Name, "--since", "1h")).Succeeded();
        Assert.Matches($@"token:{Name} +10\.99\.0\.254 +{Name} +refused +exec id in web", audit);
    }

    [Fact]
    [AfterGate]
    public async Task A_generated_client_deploys_through_a_process_without_root()
    {
        var token = await CreateTokenAsync(Name);
        await using var web = await WebPrograms.EnableAsync(lab);
        Task<string> ApplyAsync(string keys) => web.RunAsync(
            "generated-client", [Name, $"services: {{web: {{image: '{Base}', stop_signal: SIGKILL, {keys}}} }}"],
            token);

        Assert.StartsWith("VERDICT_STATE_UP", await ApplyAsync("command: sleep 600"));
        Assert.StartsWith(
            "VERDICT_STATE_FAILED service web does not", await ApplyAsync("command: nothing, restart: 'no'"));

        Assert.Contains("uid:61103", (await lab.ScriptAsync("run", "server2", "ss", "-lte", "sport 4603")).Succeeded());
    }

    [Fact]
    [Slow(Part.Cluster)]
    public async Task A_build_reaches_neither_the_node_nor_the_builds_of_another_stack()
    {
        var (token, other) = (await CreateTokenAsync(Name), await CreateTokenAsync("bank"));
        var digest = (await BuildAsync(other, "RUN --mount=type=cache,target=/c touch /c/key", "-q", "-t", "bank-api"))
            .Succeeded().Trim();
        (string Step, string[] Options, string Permit)[] refused =
        [
            ("RUN --security=insecure true", [], "privileged"), ("RUN --network=host true", [], "namespace:network"),
            ("", ["--network", "host"], "namespace:network"),
            ($"ADD http://{Lab.Registry}/v2/ /a", [], "url:10.99.0.254"),
            ("", ["-t", "bank-api"], "build:bank-api"), ("", ["-t", "redis:7"], "build:redis"),
            ("COPY --from=bank-api / /a", [], "image:bank-api"), ("", ["--cache-from", "bank-api"], "image:bank-api"),
        ];

        foreach (var (step, options, permit) in refused)
            Assert.Contains($"orc stack allow {Name} {permit}", (await BuildAsync(token, step, options)).Refused());
        Assert.Contains("another name", (await BuildAsync(token, $"FROM {Lab.Registry}/any@{digest}")).Refused());
        foreach (var image in new[] { "bank-api", $"{Lab.Registry}/any@{digest}" })
        {
            Write("compose.yaml", $"services: {{web: {{image: '{image}'}} }}");
            Assert.Contains("needs a permit", (await JobAsync(token, "plan")).Refused());
        }
        (await BuildAsync(token, "RUN --mount=type=cache,target=/c test ! -e /c/key")).Succeeded();
        (await lab.OrcAsync("stack", "allow", Name, "image:bank-api")).Succeeded();
        (await BuildAsync(token, "COPY --from=bank-api /bin /a")).Succeeded();
    }

    [Fact]
    [Slow(Part.Shipped)]
    public async Task People_log_in_with_a_password_and_at_a_real_provider()
    {
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("logins", [$"{Port}", $"{TestPorts.Next()}"]);

        Assert.Contains("log in with", (await lab.OrcAsync("audit", "--user", "bob@example.com")).Succeeded());
    }

    [Fact]
    [Slow(Part.Cluster)]
    [DetectsFailures]
    public async Task A_thousand_slow_clients_are_dropped_and_disturb_neither_raft_nor_heartbeats()
    {
        await using var web = await WebPrograms.EnableAsync(lab);
        async Task<string> ReadAsync() =>
            JsonNode.Parse((await lab.OrcAsync("cluster", "info", "-o", "json")).Succeeded())!["term"]
            + string.Join(' ', (await lab.OrcListAsync("node", "ls")).Select(node => node!["statusSinceMs"]));
        var before = await ReadAsync();

        await web.RunAsync("slow-clients", []);

        Assert.Equal(before, await ReadAsync());
    }

    private async Task<string> CreateTokenAsync(string stack)
    {
        (await lab.PushAsync("delivery/base:1")).Succeeded();
        return (await lab.OrcAsync("token", "create", stack, "--role", $"{stack}=deployer+logs")).Succeeded().Trim();
    }

    private Task<CommandResult> BuildAsync(string token, string step, params string[] options)
    {
        Write("Dockerfile", $"FROM {Base}\n{step}");
        return JobAsync(token, ["build", "--build-node", "agent1", .. options, "."]);
    }

    private Task<CommandResult> JobAsync(string token, params string[] arguments) => lab.ScriptAsync("run",
    [
        "laptop", "env", "-C", Project, "-u", "ORC_CONTEXT", $"ORC_API_TOKEN={token}", "ORC_SERVERS=10.99.0.3",
        Lab.Program("orc"), .. arguments,
    ]);

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(Project, name), text);
}
