using Xunit;

namespace Orchestrator.Integration;

/// <summary>The containers of a preview, and a browser, use its hosts as they would use those of the parent.</summary>
[Slow(Part.Cluster)]
public sealed class PreviewHostTests(Lab lab) : LabTest
{
    private string Preview => $"{Name}.pr-1";

    [Theory, InlineData("none"), InlineData("user"), InlineData("sandbox")]
    public async Task The_names_of_the_parent_lead_a_closed_preview_to_itself(string isolation)
    {
        var file = $$"""
            x-orc-preview: {without: [api]}
            x-page: &page
              image: {{Lab.Registry}}/busybox:1
              command: [sh, -c, 'echo "$${ORC_PREVIEW:-production}" >/tmp/index.html; exec httpd -f -h /tmp']
              stop_signal: SIGKILL
              deploy: {placement: {constraints: [node.hostname == agent1]} }
            services:
              web:
                <<: *page
                x-orc-isolation: {{isolation}}
                x-orc-http: {host: {{Name}}.test, port: 80}
                environment: {APP_URL: "http://{{Name}}.test/"}
              api: {<<: *page, x-orc-http: {host: api.{{Name}}.test, port: 80} }
            """;
        (await lab.ApplyAsync(file, "-n", Name)).Succeeded();
        (await lab.ApplyAsync(file, "-n", Name, "--preview", "pr-1", "--untrusted")).Succeeded();

        foreach (var url in new[] { "$APP_URL", $"http://{Name}.test/", $"http://{Name}_web/" })
            await Wait.UntilAsync(async () => await GetInsideAsync(url) == "pr-1\n");
        Assert.Contains("404", await GetInsideAsync($"http://api.{Name}.test/"));

        await lab.AllowSlowRestartsAsync();
        (await lab.ScriptAsync("kill", "agent1")).Succeeded();
        (await lab.ScriptAsync("start", "agent1")).Succeeded();
        await Wait.UntilAsync(async () => await GetInsideAsync("$APP_URL") == "pr-1\n");
    }

    [Theory, InlineData("preview.example.test"), InlineData("")]
    public async Task After_one_login_a_page_in_Chromium_calls_its_API_on_another_host(string domain)
    {
        string[] arguments =
            [lab.Directory, "preview-login", Name, $"{Lab.Registry}/busybox:1", Lab.Address("agent1"), domain];
        (await TestCommands.RunAsync(Path.Combine(SourceTree.Root, "integration/web/run.sh"), arguments)).Succeeded();
    }

    private async Task<string> GetInsideAsync(string url) =>
        (await lab.OrcAsync("exec", $"{Preview}/web", "--", "sh", "-c", $"wget -qO- {url} 2>&1")).Output;
}
