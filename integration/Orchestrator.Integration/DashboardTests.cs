using Xunit;

namespace Orchestrator.Integration;

/// <summary>Chromium uses the dashboard of the lab. The steps are in <c>integration/web</c>.</summary>
public sealed class DashboardTests(Lab lab) : LabTest
{
    private const string Image = "apps/base:1";

    [Fact]
    [AfterGate]
    public async Task A_user_finds_a_crash_rolls_back_applies_a_file_and_opens_a_shell()
    {
        (await lab.PushAsync(Image)).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("repair", [Name, $"{Lab.Registry}/{Image}"]);

        await lab.RemoveStackAsync(Name);
        Assert.Contains("exec sh", (await lab.OrcAsync("audit", "--stack", Name)).Succeeded());
        var found = await lab.OrcAsync("logs", "--stack", Name, "--grep", "NO DATABASE", "--since", "10m");
        Assert.Matches($@"{Name}/web\.1 .*no database", found.Succeeded());
    }

    [Fact]
    [Slow(Part.Shipped)]
    public async Task Every_screen_works_behind_a_proxy_on_a_phone_and_in_the_dark()
    {
        (await lab.PushAsync(Image)).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("screens", [$"{Lab.Registry}/{Image}", $"{Port}"]);

        Assert.Contains("shop/worker to 2", (await lab.OrcAsync("audit", "--stack", "shop")).Succeeded());
    }
}
