using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Hosting;

/// <summary>A fault in one loop of a real server leaves the others and the sessions alone.</summary>
[AfterGate]
public sealed class LoopFaultTests
{
    private readonly PlantedFaults _faults = new PlantedFaults();

    [Fact]
    public async Task A_fault_in_each_loop_in_turn_ends_no_session_and_no_other_loop()
    {
        await using var group = await StartAsync();
        await using var registry = await FakeRegistry.StartAsync();
        using var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1");
        await agent.UntilAsync(message => message.Registered is not null);
        var loops = _faults.Running.ToLookup(loop => loop.IsVital, loop => loop.Name);

        foreach (var name in loops[false])
            _faults.Fail(name);
        await Wait.UntilAsync(() => loops[false].All(name => _faults.StartsOf(name) > 1));
        var project = new ComposeProject
        {
            Stack = "shop", Compose = $"services: {{web: {{image: '{registry.Image}'}}}}",
        };
        await new JsonCaller(group.Channel(Role.Admin, "admin")).AskAsync("Api/ApplyCompose", project);

        await agent.UntilAsync(_ => agent.Assigned.Count == 1);
        Assert.Equal(["clock", "leadership", "membership", "revocations", "sessions", "store"], loops[true].Order());
        Assert.All(loops[true], name => Assert.Equal(1, _faults.StartsOf(name)));
        Assert.All(loops[false], name => Assert.Equal(2, _faults.StartsOf(name)));
        Assert.Equal(loops.Sum(each => each.Count()), _faults.Running.Count);
    }

    [Fact]
    public async Task A_loop_that_keeps_failing_is_a_finding()
    {
        await using var group = await StartAsync();
        var owner = new JsonCaller(group.Channel(Role.Admin, "admin"));

        for (var starts = 1; starts <= 3; starts++)
        {
            _faults.Fail("image updates");
            await Wait.UntilAsync(() => _faults.StartsOf("image updates") > starts);
        }

        var findings = (await owner.AskAsync("Api/Examine", ""))["findings"]!.AsArray();
        var finding = Assert.Single(findings, each => $"{each!["subject"]}" == "loop")!;
        Assert.Equal("loop \"image updates\" keeps failing with InvalidDataException", $"{finding["problem"]}");
        Assert.Equal("server1", $"{finding["machine"]}");
    }

    private async Task<ServerGroup> StartAsync()
    {
        var group = new ServerGroup();
        await group.AddAsync(group.Options() with { StartLoop = _faults.StartAsync });
        await Wait.UntilAsync(() => _faults.StartsOf("alerts") > 0);
        return group;
    }
}
