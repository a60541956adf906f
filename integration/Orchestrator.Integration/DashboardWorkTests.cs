using Xunit;

namespace Orchestrator.Integration;

/// <summary>Chromium does a team's daily work in the dashboard. The steps are in <c>integration/web</c>.</summary>
public sealed class DashboardWorkTests(Lab lab) : LabTest
{
    private const string Image = "apps/base:1";

    [Fact]
    [Slow(Part.Shipped)]
    public Task An_invited_user_logs_in_and_an_owner_manages_roles_tokens_and_permits() => RunAsync("people");

    [Fact]
    [Slow(Part.Shipped)]
    public Task A_volume_is_backed_up_and_restored() => RunAsync("backups");

    [Fact]
    [Slow(Part.Shipped)]
    public async Task A_stack_gets_a_secret_and_a_new_image_and_is_stopped_started_and_removed()
    {
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("daily", [Name, Lab.ImageFile("busybox"), $"{Port}"]);
    }

    [Fact]
    [Slow(Part.Shipped)]
    [DetectsFailures]
    public async Task A_volume_goes_back_in_time_and_fails_over() => await BringBackAsync(await RunAsync("standby"));

    [Fact]
    [Slow(Part.Shipped)]
    public Task No_button_loses_data_a_secret_or_access_unannounced() => RunAsync("safety");

    [Theory, InlineData("applies"), InlineData("marks")]
    [Slow(Part.Shipped)]
    public Task The_pages_say_what_is_true(string part) => RunAsync("truths", $"{Port}", part);

    [Fact]
    [Slow(Part.Shipped)]
    [DetectsFailures]
    public async Task A_forecast_a_bucket_mail_and_ordered_certificates_work_through_their_pages()
    {
        Assert.SkipUnless(
            File.Exists(Path.Combine(SourceTree.Root, ".cache/seaweedfs/bin/weed")), "needs scripts/conda.sh");

        await BringBackAsync(await RunAsync("outside", $"{Port}"));
    }

    [Fact]
    [Slow(Part.Shipped)]
    public async Task A_source_is_added_changed_and_removed()
    {
        await using var git = await GiteaRepository.StartAsync(lab, Name);
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("source-settings", [Name, git.SshUrl, GiteaRepository.Base]);
    }

    private async Task BringBackAsync(string printed)
    {
        var lost = printed.Trim();
        (await lab.ScriptAsync("heal", lost)).Succeeded();
        (await lab.ScriptAsync("start", lost)).Succeeded();
        await Wait.UntilAsync("the machine to be back", async () => (await lab.OrcListAsync("node", "ls"))
            .Any(node => Lab.Text(node!, "hostname") == lost && Lab.Text(node!, "status") == "NODE_READY"));
    }

    private async Task<string> RunAsync(string program, params string[] more)
    {
        (await lab.PushAsync(Image)).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);
        return await web.RunAsync(program, [Name, $"{Lab.Registry}/{Image}", .. more]);
    }
}
