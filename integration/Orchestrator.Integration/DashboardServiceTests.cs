using Xunit;

namespace Orchestrator.Integration;

/// <summary>Chromium judges rollouts and follows remedies. The steps are in <c>integration/web</c>.</summary>
public sealed class DashboardServiceTests(Lab lab) : LabTest
{
    private const string Image = "apps/base:1";

    [Fact]
    [Slow(Part.Shipped)]
    public async Task A_user_aborts_a_canary_that_fails_and_promotes_one_that_works()
    {
        (await lab.PushAsync(Image)).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("rollouts", [Name, $"{Lab.Registry}/{Image}"]);

        var audit = (await lab.OrcAsync("audit", "--stack", Name)).Succeeded();
        Assert.Contains($"promote rollout of service {Name}/web", audit);
    }

    [Fact]
    [Slow(Part.Shipped)]
    [DetectsFailures]
    public async Task Each_problem_leads_to_its_remedy()
    {
        (await lab.PushAsync(Image)).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("remedies", [Name, $"{Lab.Registry}/{Image}"]);

        (await lab.ScriptAsync("heal", "agent2")).Succeeded();
        (await lab.ScriptAsync("start", "agent2")).Succeeded();
        (await lab.OrcAsync("node", "label", "agent1", $"{Name}-")).Succeeded();
        await Wait.UntilAsync(
            "agent2 is back", async () => !(await lab.OrcAsync("node", "ls")).Succeeded().Contains("down"));
    }
}
