using Xunit;

namespace Orchestrator.Integration;

/// <summary>Chromium edits stacks, and takes the first steps. The steps are in <c>integration/web</c>.</summary>
public sealed class EditorTests(Lab lab) : LabTest
{
    [Fact]
    [Slow(Part.Shipped)]
    public async Task An_edit_survives_a_lost_session_and_a_lost_race()
    {
        (await lab.PushAsync("apps/edited:1")).Succeeded();
        (await lab.PushAsync("apps/edited:2", "--env", "VERSION=2")).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("editing", [Name, $"{Lab.Registry}/apps/edited", $"{Port}"]);

        Assert.Contains($"roll back stack {Name}", (await lab.OrcAsync("audit", "--stack", Name)).Succeeded());
    }

    [Fact]
    [Slow(Part.Shipped)]
    public async Task A_pasted_file_comes_back_with_its_variables_and_files()
    {
        (await lab.PushAsync("apps/edited:1")).Succeeded();
        (await lab.PushAsync("apps/edited:2", "--env", "VERSION=2")).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("own-files", [Name, $"{Lab.Registry}/apps/edited", $"{Port}"]);

        Assert.Contains($"/srv/orc-stacks/{Name}/data", (await lab.OrcAsync("volume", "ls")).Succeeded());
        (await lab.OrcAsync("stack", "deny", Name, $"path:/srv/orc-stacks/{Name}/data")).Succeeded();
    }

    [Fact]
    [Slow(Part.Shipped)]
    public async Task An_open_page_loses_no_change_of_a_colleague()
    {
        (await lab.PushAsync("apps/edited:1")).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("colleagues", [Name, $"{Lab.Registry}/apps/edited:1"]);

        Assert.Contains("no such stack", (await lab.OrcAsync("stack", "history", Name)).Error);
    }

    [Fact]
    [Slow(Part.Shipped)]
    public async Task An_empty_cluster_offers_templates_that_apply_and_a_search_that_only_asks()
    {
        string[] images =
        [
            "busybox:1", "postgres:17", "wordpress:6-apache", "mariadb:11", "prom/node-exporter:v1.9.1",
            "prom/prometheus:v3.5.0", "grafana/grafana:12.1.1",
        ];
        foreach (var image in images)
            (await lab.PushAsync($"templates/{image}", "--cmd", "false")).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("beginning", [$"{Lab.Registry}/templates"]);

        Assert.Contains("apply stack monitoring", (await lab.OrcAsync("audit", "--stack", "monitoring")).Succeeded());
    }

    [Fact]
    [Slow(Part.Shipped)]
    public async Task A_template_keeps_the_password_of_its_earlier_volume()
    {
        (await lab.PushAsync("returning/postgres:17", "--cmd", "false")).Succeeded();
        await using var web = await WebPrograms.EnableAsync(lab);

        await web.RunAsync("returning", [$"{Lab.Registry}/returning"]);

        Assert.Contains("remove stack database", (await lab.OrcAsync("audit", "--stack", "database")).Succeeded());
    }
}
