using Xunit;

namespace Orchestrator.Integration;

/// <summary>Builds on a machine that has an agent.</summary>
public sealed class BuildTests(Lab lab) : LabTest
{
    [Fact]
    [AfterGate]
    public async Task An_image_that_one_worker_builds_runs_there_by_hand_and_as_a_service_on_all_nodes()
    {
        var project = Directory.CreateDirectory(Path.Combine(lab.Laptop, Name)).FullName;
        File.WriteAllText(Path.Combine(project, "page"), $"page of {Name}");
        File.WriteAllText(Path.Combine(project, "Dockerfile"), $"""
            FROM {Lab.Registry}/busybox:1
            COPY page /www/
            RUN mv /www/page /www/index.html
            """);

        (await lab.OrcOnAsync("agent1", "build", "-t", $"{Name}:1", await lab.CopyToAsync("agent1", project)))
            .Succeeded();
        var byHand = await lab.OrcOnAsync("agent1", "run", "--rm", $"{Name}:1", "cat", "/www/index.html");
        (await lab.ApplyAsync($$"""
            name: {{Name}}
            services:
              web:
                image: {{Name}}:1
                command: httpd -f -p 8000 -h /www
                init: true
                ports: [{target: 8000, published: {{Port}}, mode: host}]
                deploy: {mode: global}
            """)).Succeeded();

        Assert.Equal($"page of {Name}", byHand.Succeeded());
        foreach (var agent in Lab.Agents)
            await Wait.UntilAsync($"the page on {agent}", async () => await lab.GetAsync(agent, Port) == byHand.Output);
    }
}
