using Xunit;

namespace Orchestrator.Integration;

/// <summary>Publishing a port does not take it from programs on the machines.</summary>
[Slow(Part.Cluster)]
public sealed class PortTests(Lab lab) : LabTest
{
    private string Web(int published) => $$"""
        name: {{Name}}
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            command: ["sh", "-c", "echo container > /tmp/index.html; exec httpd -f -p 8000 -h /tmp"]
            ports: ["{{published}}:8000"]
            stop_grace_period: 1s
        """;

    [Fact]
    public async Task A_program_of_a_node_keeps_its_port_and_people_are_told()
    {
        var refused = await lab.ApplyAsync(Web(4601));
        Assert.Contains(
            "port 4601/tcp cannot be published: the cluster's servers talk to each other by it on "
            + "server", refused.Error, StringComparison.Ordinal);
        (await lab.ApplyAsync(Web(Port))).Succeeded();
        await AnswersAsync("agent1", "container");
        // Like most programs, this one also listens on IPv6. It can start only if the agent itself does not listen on
        // the port.
        var page = Directory.CreateDirectory(Path.Combine(lab.Directory, "agent1", Name)).FullName;
        await File.WriteAllTextAsync(Path.Combine(page, "index.html"), "machine\n", TestContext.Current.CancellationToken);
        var program = lab.ScriptAsync(
            "run", "agent1", "sh", "-c", $"echo $$ > {page}/pid; exec busybox httpd -f -p {Port} -h {page}");
        await AnswersAsync("agent1", "machine");
        await AnswersAsync("agent2", "container");
        await Wait.UntilAsync("the node to tell", async () =>
            (await lab.OrcAsync("node", "ls")).Error.Contains(
                $"agent1: port {Port} of {Name}/web does not answer: busybox listens there", StringComparison.Ordinal));
        Assert.Contains($"port {Port} of {Name}/web does not answer on agent1: busybox listens there",
            (await lab.ApplyAsync(Web(Port))).Error, StringComparison.Ordinal);
        (await TestCommands.RunAsync("kill", [(await File.ReadAllTextAsync(
            $"{page}/pid", TestContext.Current.CancellationToken)).Trim()], null)).Succeeded();
        await program;
        await AnswersAsync("agent1", "container");
        await lab.RemoveStackAsync(Name);
    }

    [Fact]
    public async Task A_replica_with_a_port_of_its_node_does_not_start_where_a_program_has_it()
    {
        var file = $$"""
            name: {{Name}}
            services:
              web:
                image: {{Lab.Registry}}/busybox:1
                command: ["httpd", "-f", "-p", "8000"]
                ports: [{target: 8000, published: {{Port}}, mode: host}]
                stop_signal: SIGKILL
                deploy:
                  restart_policy: {condition: none}
                  placement: {constraints: [node.hostname==agent1]}
            """;
        var pid = Path.Combine(lab.Directory, "agent1", "own-port.pid");
        var program =
            lab.ScriptAsync("run", "agent1", "sh", "-c", $"echo $$ > {pid}; exec busybox nc -ll -p {Port} -e true");
        // A node checks every two seconds which ports other programs have. A replica that starts before that check
        // continues, so the test tries again.
        await Wait.UntilAsync("the node to refuse the replica", async () =>
        {
            var applied = await lab.ApplyAsync(file);
            if (applied.ExitCode == 0)
                await lab.RemoveStackAsync(Name);
            return applied.Error.Contains($"port {Port} of {Name}/web does not answer: busybox listens there",
                StringComparison.Ordinal) && applied.ExitCode != 0;
        });
        (await TestCommands.RunAsync("kill",
            [(await File.ReadAllTextAsync(pid, TestContext.Current.CancellationToken)).Trim()], null)).Succeeded();
        await program;
        await lab.RemoveStackAsync(Name);
    }

    private Task<TimeSpan> AnswersAsync(string node, string name) =>
        Wait.UntilAsync($"{name} to answer on {node}", async () => await lab.GetAsync(node, Port) == name);
}
