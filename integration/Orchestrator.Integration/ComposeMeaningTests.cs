using Xunit;

namespace Orchestrator.Integration;

/// <summary>Files that rely on the behaviour of Docker Compose on one machine.</summary>
public sealed class ComposeMeaningTests(Lab lab) : LabTest
{
    // The server of busybox takes no name, so the shell looks it up.
    private static string ServeAt(string name) =>
        $"exec httpd -f -p $$(nslookup -type=a {name} | sed -n 's/^Address: //p'):80";

    private string Head => $$"""
        name: {{Name}}
        x-box: &box {image: "{{Lab.Registry}}/busybox:1", stop_signal: SIGKILL}
        services:
        """;

    [Fact]
    [AfterGate]
    public async Task A_step_runs_once_and_peers_that_listen_on_their_names_become_healthy_together()
    {
        (await lab.ApplyAsync($$"""
            {{Head}}
              step: {!!merge <<: *box, command: [sh, -c, "echo run >>/data/runs"], volumes: ["data:/data"]}
              a:
                <<: *box
                command: [sh, -c, "{{ServeAt("a")}} -h /data"]
                healthcheck: {test: "wget -qO- b/runs && wget -qO- a/runs", interval: 300ms, retries: 200}
                hostname: first_one
                volumes: ["data:/data"]
                tmpfs: /scratch:noexec,uid=33
                depends_on: {step: {condition: service_completed_successfully} }
              b:
                <<: *box
                command: [sh, -c, "echo b >/tmp/runs; {{ServeAt("b")}} -h /tmp"]
                healthcheck: {test: "wget -qO- a/runs", interval: 300ms, retries: 200}
            volumes: {data: }
            """)).Succeeded();

        var names = $"first_one {Name}-a-1 {Name}_a_1 {Name}_a a.{Name}_default";
        var runs = await ShellAsync("b", $"for name in {names}; do wget -qO- $name/runs; done");
        Assert.Equal("run\nrun\nrun\nrun\nrun\n", runs);
        Assert.Matches("noexec.*uid=33", await ShellAsync("a", "grep scratch /proc/mounts"));
    }

    [Fact]
    [AfterGate]
    public async Task Hooks_run_in_their_order_with_their_own_user_and_rights()
    {
        string File(int version) => $$"""
            {{Head}}
              a:
                <<: *box
                command: [sleep, "1000"]
                user: "33"
                environment: {V: {{version}} }
                volumes: ["data:/data"]
                pre_start: [{command: [sh, -c, "echo step $$V >>/data/log; chmod 666 /data/log"], user: root}]
                post_start:
                  - {command: "ip addr add 192.0.2.1/32 dev lo", user: root, privileged: true}
                  - {command: [sh, -c, "sleep 999 & echo $$W $$V $$(id -u) >>log"], working_dir: /data,
                     environment: [W=start]}
                pre_stop: [{command: [sh, -c, "echo stop $$V $$(pidof sleep | wc -w) >>/data/log"]}]
            volumes: {data: }
            """;

        (await lab.ApplyAsync(File(1))).Succeeded();
        (await lab.ApplyAsync(File(2))).Succeeded();

        Assert.Equal("step 1\nstart 1 33\nstep 2\nstop 1 2\nstart 2 33\n", await ShellAsync("a", "cat /data/log"));
    }

    [Fact]
    [AfterGate]
    public async Task A_sidecar_shares_all_with_its_owner_and_is_replaced_with_it()
    {
        (await lab.ApplyAsync($$"""
            {{Head}}
              owner:
                <<: *box
                command: [sh, -c, "tee /dev/shm/name </proc/sys/kernel/random/uuid >/unnamed/name; exec sleep 1234"]
                ports: ["{{Port}}:80"]
                volumes: [/unnamed]
              side:
                <<: *box
                command: httpd -f -p 80 -h /dev/shm
                network_mode: service:owner
                pid: service:owner
                ipc: service:owner
                restart: "no"
                volumes_from: ["owner:ro"]
                x-orc-probes: {readiness: {tcp: 80, interval: 200ms} }
            """)).Succeeded();
        await AwaitPageOfOwnerAsync();
        var seen = await ShellAsync("side", "cat /unnamed/name /proc/1/cmdline; nslookup owner; ! touch /unnamed/new");
        Assert.StartsWith($"{await ShellAsync("owner", "cat /dev/shm/name")}sleep", seen, StringComparison.Ordinal);

        (await lab.OrcAsync("rollout", "restart", $"{Name}/owner", "--wait")).Succeeded();

        await AwaitPageOfOwnerAsync();
    }

    [Fact, Slow(Part.Cluster), DetectsFailures]
    public async Task A_sidecar_follows_its_owner_through_a_restarted_agent_a_drain_and_a_lost_node()
    {
        (await lab.ApplyAsync(Pair(""))).Succeeded();
        var first = await NodeOfPairAsync();
        (await lab.ScriptAsync("restart", first)).Succeeded();
        await Wait.UntilAsync("the agent", async () =>
            (await lab.OrcAsync("exec", $"{Name}/owner", "true")).ExitCode == 0);
        (await lab.OrcAsync("rollout", "restart", $"{Name}/owner", "--wait")).Succeeded();
        await AwaitPageOfOwnerAsync();

        var drained = await NodeOfPairAsync();
        (await lab.OrcAsync("node", "drain", drained, "--wait")).Succeeded();
        await AwaitPageOfOwnerAsync();
        (await lab.OrcAsync("node", "activate", drained)).Succeeded();

        var lost = await NodeOfPairAsync();
        Assert.NotEqual(drained, lost);
        (await lab.ScriptAsync("power-off", lost)).Succeeded();
        await AwaitPageOfOwnerAsync(drained);
        (await lab.ScriptAsync("heal", lost)).Succeeded();
        (await lab.ScriptAsync("start", lost)).Succeeded();
    }

    [Fact, Slow(Part.Cluster)]
    public async Task An_owner_moves_with_the_volume_of_its_sidecar()
    {
        (await lab.ApplyAsync(Pair("volumes: [data:/data]") + "\nvolumes: {data: }")).Succeeded();
        await ShellAsync("side", "echo kept >/data/file");
        var from = await NodeOfPairAsync();
        var to = Lab.Agents.First(agent => agent != from);

        (await lab.OrcAsync("volume", "move", $"{Name}_data", to, "--stop")).Succeeded();

        await AwaitPageOfOwnerAsync();
        Assert.Equal((to, "kept\n"), (await NodeOfPairAsync(), await ShellAsync("side", "cat /data/file")));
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

    private string Pair(string more) => $$"""
        {{Head}}
          owner: {<<: *box, command: [sh, -c, "hostname >/dev/shm/name; exec sleep 1h"], ports: ["{{Port}}:80"]}
          side:
            <<: *box
            command: httpd -f -p 80 -h /dev/shm
            network_mode: service:owner
            ipc: service:owner
            restart: "no"
            {{more}}
        """;

    private async Task<string> NodeOfPairAsync() => await lab.HostnameAsync(
        (await lab.RunningAsync(Name)).Select(replica => Lab.Text(replica, "nodeId")).Distinct().Single());

    // The sidecar serves the name that the present owner has written.
    private Task<TimeSpan> AwaitPageOfOwnerAsync(string agent = "agent1") => Wait.UntilAsync("the page", async () =>
        await lab.OrcAsync("exec", $"{Name}/owner", "cat", "/dev/shm/name") is { ExitCode: 0 } owner
        && await lab.GetAsync(agent, Port, "name") == owner.Output.Trim());

    private async Task<string> ShellAsync(string service, string script) =>
        (await lab.OrcAsync("exec", $"{Name}/{service}", "sh", "-ec", script)).Succeeded();
}
