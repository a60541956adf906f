using Xunit;

namespace Orchestrator.Integration;

/// <summary>Files that rely on the behaviour of Docker Compose on one machine.</summary>
public sealed class ComposeMeaningTests(Lab lab) : LabTest
{
    private string Head => $$"""
        name: {{Name}}
        x-box: &box {image: "{{Lab.Registry}}/busybox:1", stop_signal: SIGKILL}
        services:
        """;

    [Fact]
    public async Task A_step_runs_once_and_peers_that_listen_on_their_names_become_healthy_together()
    {
        (await lab.ApplyAsync($$"""
            {{Head}}
              step: {!!merge <<: *box, command: [sh, -c, "echo run >>/data/runs"], volumes: ["data:/data"]}
              a:
                <<: *box
                command: [sh, -c, "exec httpd -f -p a:80 -h /data"]
                healthcheck: {test: "wget -qO- b/runs && wget -qO- a/runs", interval: 300ms, retries: 200}
                hostname: first_one
                volumes: ["data:/data"]
                tmpfs: /scratch:noexec,uid=33
                depends_on: {step: {condition: service_completed_successfully} }
              b:
                <<: *box
                command: [sh, -c, "echo b >/tmp/runs; exec httpd -f -p b:80 -h /tmp"]
                healthcheck: {test: "wget -qO- a/runs", interval: 300ms, retries: 200}
            volumes: {data: }
            """)).Succeeded();

        var names = $"first_one {Name}-a-1 {Name}_a_1 {Name}_a a.{Name}_default";
        var runs = await ShellAsync("b", $"for name in {names}; do wget -qO- $name/runs; done");
        Assert.Equal("run\nrun\nrun\nrun\nrun\n", runs);
        Assert.Matches("noexec.*uid=33", await ShellAsync("a", "grep scratch /proc/mounts"));
    }

    [Theory, Slow(Part.Cluster)]
    [InlineData("/srv/run/docker.sock", "/var/run/docker.sock", "socket")]
    [InlineData("/srv/passwd", "/etc/passwd", "file")]
    public async Task No_directory_is_made_in_place_of_a_socket_or_file(string source, string target, string kind)
    {
        var applied = await lab.ApplyAsync($$"""
            {{Head}}
              a: {<<: *box, command: [sleep, 1h], restart: "no", volumes: ["{{source}}:{{target}}:ro"]}
            """);

        Assert.Equal(1, applied.ExitCode);
        Assert.Matches($"the {kind} {source} does not exist", applied.Output + applied.Error);
        foreach (var agent in Lab.Agents)
            (await lab.ScriptAsync("run", agent, "test", "!", "-e", source)).Succeeded();
    }

    private async Task<string> ShellAsync(string service, string script) =>
        (await lab.OrcAsync("exec", $"{Name}/{service}", "sh", "-ec", script)).Succeeded();
}
