using Xunit;

namespace Orchestrator.Integration;

/// <summary>Secrets reach the variables of programs, and nothing else.</summary>
public sealed class SecretVariableTests(Lab lab) : LabTest
{
    private const string Print = "printf %s \"$URL\" | md5sum";

    private readonly string _marker = $"m{Guid.NewGuid():N}";

    [Theory, AfterGate]
    [InlineData("none")]
    [InlineData("sandbox")]
    public async Task The_value_reaches_all_programs_of_a_service_but_no_disk_and_no_answer(string isolation)
    {
        (await ApplyAsync(isolation, $"{_marker} a\n")).Succeeded();

        var expected = (await TestCommands.RunAsync("sh", ["-c", $"URL=pg://a:{_marker}%20a@db; {Print}"])).Succeeded();
        await Wait.UntilAsync(async () => (await InsideAsync("cat /main /hook /check")).Output == Times(3, expected));
        Assert.Equal(expected, (await InsideAsync(Print)).Succeeded());
        string[] run = ["run", "--service", $"{Name}/web", "--rm"];
        Assert.Equal(expected, (await lab.OrcAsync([.. run, "sh", "-c", Print])).Succeeded());
        Assert.Equal("own\n", (await lab.OrcAsync([.. run, "-e", "URL=own", "sh", "-c", "echo $URL"])).Succeeded());
        await AssertHiddenAsync();

        Assert.Contains("secret db: changed", (await ApplyAsync(isolation, "next")).Succeeded());
        Assert.Equal("pg://a:next@db\n", (await InsideAsync("echo $URL")).Succeeded());
    }

    [Fact, Slow(Part.Cluster)]
    public async Task After_a_power_cut_the_value_returns_and_is_on_no_disk()
    {
        (await ApplyAsync("none", _marker)).Succeeded();

        foreach (var verb in (string[])["power-off", "reset", "start"])
            (await lab.ScriptAsync(verb, "agent1")).Succeeded();

        await Wait.UntilAsync(async () => (await InsideAsync("echo $URL")).Output == $"pg://a:{_marker}@db\n");
        await AssertHiddenAsync();
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_preview_gets_the_password_of_its_data_and_no_other_one()
    {
        var compose = $$$"""
            services:
              db:
                image: &image {{{Lab.Registry}}}/busybox:1
                command: [sh, -c, "[ -e /data/password ] || echo $$PASSWORD >/data/password; exec sleep 999"]
                stop_signal: SIGKILL
                volumes: ["data:/data"]
                secrets: [db]
                x-orc-secret-environment: {PASSWORD: '{{secret "db"}}'}
              web: {image: *image, command: sleep 999, stop_signal: SIGKILL, secrets: [cookies]}
            volumes: {data: }
            secrets: {db: {x-orc-generate: true}, cookies: {x-orc-generate: true} }
            """;
        async Task<string> ReadAsync(string service, string command) =>
            (await lab.OrcAsync("exec", service, "sh", "-c", command)).Succeeded();
        (await lab.ApplyAsync(compose, "-n", Name)).Succeeded();
        (await lab.OrcAsync("stack", "allow", Name, "preview:data")).Succeeded();
        var password = await ReadAsync($"{Name}/db", "echo $PASSWORD");

        (await lab.ApplyAsync(compose, "-n", Name, "--preview", "a")).Succeeded();
        var rotation = await lab.OrcAsync("secret", "rotate", $"{Name}/db");
        (await lab.ApplyAsync(compose, "-n", Name, "--preview", "a")).Succeeded();

        Assert.Contains("a database keeps its old password", rotation.Succeeded() + rotation.Error);
        Assert.NotEqual(password, await ReadAsync($"{Name}/db", "echo $PASSWORD"));
        Assert.Equal(Times(2, password), await ReadAsync($"{Name}.a/db", "echo $PASSWORD; cat /data/password"));
        const string Cookies = "cat /run/secrets/cookies";
        Assert.NotEqual(await ReadAsync($"{Name}/web", Cookies), await ReadAsync($"{Name}.a/web", Cookies));
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_Git_source_deploys_a_generated_password_and_keeps_it()
    {
        await using var git = await GiteaRepository.StartAsync(lab, Name);
        async Task<string> DeployAsync(int release)
        {
            git.Write("compose.yaml", $$$"""
                services:
                  web:
                    image: {{{GiteaRepository.Base}}}
                    command: sleep 999{{{release}}}
                    stop_signal: SIGKILL
                    environment: {URL: '${FOR_COMPOSE}'}
                    secrets: [db]
                    x-orc-secret-environment: {URL: '{{secret "db"}}'}
                secrets: {db: {file: ./not-in-git, x-orc-generate: true} }
                """);
            await git.PushAsync($"Release {release}");
            if (release == 1)
                await git.AddOverSshAsync("--every", "1h");
            (await git.OrcAsync("sync")).Succeeded();
            return (await InsideAsync("echo $URL")).Succeeded();
        }

        var value = await DeployAsync(1);

        Assert.Matches(@"^\w{32}$", value);
        Assert.Equal(value, await DeployAsync(2));
        Assert.Empty(await git.ProblemsAsync());
    }

    private static string Times(int count, string text) => string.Concat(Enumerable.Repeat(text, count));

    private async Task<CommandResult> ApplyAsync(string isolation, string content)
    {
        await File.WriteAllTextAsync(Path.Combine(lab.Laptop, "db"), content, TestContext.Current.CancellationToken);
        var print = Print.Replace("$", "$$");
        return await lab.ApplyAsync($$$"""
            name: {{{Name}}}
            services:
              web:
                image: {{{Lab.Registry}}}/busybox:1
                command: [sh, -c, '{{{print}}} >/main; exec sleep 999']
                post_start: [{command: [sh, -c, '{{{print}}} >/hook']}]
                healthcheck: {test: '{{{print}}} >/checking && mv /checking /check', interval: 1s}
                stop_grace_period: 1s
                environment: {URL: for-compose}
                secrets: [db]
                x-orc-secret-environment: {URL: 'pg://a:{{secret "db" | urlquery}}@db'}
                x-orc-isolation: {{{isolation}}}
                deploy: {placement: {constraints: [node.hostname==agent1]} }
            secrets: {db: {file: ./db} }
            """);
    }

    private Task<CommandResult> InsideAsync(string command) => lab.OrcAsync("exec", $"{Name}/web", "sh", "-c", command);

    private async Task AssertHiddenAsync()
    {
        var disks = Directory.GetDirectories(lab.Directory).Where(directory => directory != lab.Laptop);
        var found = await TestCommands.RunAsync("grep", ["-rlsF", "-D", "skip", "--exclude=db", _marker, .. disks]);
        Assert.Equal("", found.Output);

        var id = Lab.Text(Assert.Single(await lab.RunningAsync(Name), each => !$"{each}".Contains("web@")), "id");
        string[] commands =
        [
            $"ps {Name} -o json", $"service inspect {Name}/web", $"stack export {Name}", $"stack history {Name}",
            $"logs {Name}/web", $"secret inspect {Name}/db", "audit",
            $"events --cluster --since 1h --until {DateTimeOffset.UtcNow.ToUnixTimeSeconds()}",
        ];
        foreach (var command in commands)
            Assert.DoesNotContain(_marker, (await lab.OrcAsync(command.Split(' '))).Succeeded());
        var socket = Path.Combine(lab.Directory, "agent1/run/docker.sock");
        foreach (var path in (string[])["containers/json", $"containers/{id}/json", $"containers/{id}/top"])
            Assert.DoesNotContain(_marker, (await lab.ScriptAsync(
                "run", "agent1", "curl", "-fsS", "--unix-socket", socket, $"http://docker/{path}")).Succeeded());
    }
}
