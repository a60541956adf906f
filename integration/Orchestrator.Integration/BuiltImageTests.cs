using Xunit;

namespace Orchestrator.Integration;

/// <summary>Built images survive prunes, drains and the node that built them.</summary>
public sealed class BuiltImageTests(Lab lab) : LabTest
{
    private readonly BuiltProject _project = new(lab);

    [Fact]
    [AfterGate]
    public async Task An_earlier_version_returns_after_a_prune_and_a_drain_of_its_builder()
    {
        await _project.WriteAsync(Name, Port);
        foreach (var version in (string[])["one", "two"])
            (await _project.DeployAsync(version)).Succeeded();
        foreach (var agent in Lab.Agents)
            (await lab.OrcOnAsync(agent, "system", "prune", "-a")).Succeeded();

        (await lab.OrcAsync("node", "drain", "agent1", "--wait")).Succeeded();
        (await lab.ScriptAsync("stop", "agent1")).Succeeded();
        var undone = await lab.OrcAsync("rollout", "undo", $"{Name}/web", "--wait");
        var served = await lab.GetAsync("agent2", Port, "version");
        (await lab.ScriptAsync("start", "agent1")).Succeeded();
        (await lab.OrcAsync("node", "activate", "agent1")).Succeeded();

        undone.Succeeded();
        Assert.Equal("one", served);
    }

    [Fact, Slow(Part.Cluster)]
    public async Task The_result_of_a_build_on_a_node_reaches_the_laptop()
    {
        await _project.WriteAsync(Name, Port);
        var (files, archive) = ($"{lab.Laptop}/files", $"{lab.Laptop}/image.tar");

        (await lab.OrcAsync("build", "-o", files, "-o", $"type=oci,dest={archive},name={Name}", _project.Directory))
            .Succeeded();

        Assert.True(File.Exists($"{files}/www/compose.yaml") && File.Exists($"{files}/bin/busybox"));
        (await TestCommands.RunAsync("tar", ["-tf", archive, "index.json"])).Succeeded();
    }

    [Fact, Slow(Part.Cluster)]
    public async Task Filters_choose_the_images_of_lists_and_prunes()
    {
        async Task<string> OrcAsync(string command) => (await lab.OrcOnAsync("agent1", command.Split(' '))).Succeeded();
        await _project.WriteAsync(Name, Port);
        foreach (var tag in (string[])["a", "b"])
            (await lab.OrcAsync(
                "build", "--build-node", "agent1", "--label", $"{Name}={tag}", "-t", $"{Name}:{tag}",
                _project.Directory)).Succeeded();
        var list = $"images {Name[..5]}* --format {{{{.Repository}}}}:{{{{.Tag}}}}";

        Assert.Equal($"{Name}:b\n", await OrcAsync($"{list} -f label={Name}=b -f dangling=false"));
        Assert.Equal("", await OrcAsync("image prune -a --filter until=2400h --filter label=" + Name));
        await OrcAsync($"image prune -a --filter label={Name}=b");
        Assert.Equal($"{Name}:a\n", await OrcAsync(list));
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_login_at_the_registry_of_a_node_is_accepted()
    {
        var password = (await lab.OrcAsync("registry", "user", "add", Name)).Succeeded();
        var registry = $"{Lab.Address("agent1")}:4602";

        var login = await lab.TypeAsync(password, "login", registry, "-u", Name, "--password-stdin");
        await lab.OrcAsync("logout", registry);
        await lab.OrcAsync("registry", "user", "rm", Name);

        login.Succeeded();
    }
}
