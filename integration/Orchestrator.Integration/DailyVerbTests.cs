using Xunit;

namespace Orchestrator.Integration;

/// <summary>The daily commands work on a real cluster, and hit no service by accident on a worker.</summary>
[AfterGate]
public sealed class DailyVerbTests : IAsyncLifetime
{
    private readonly Lab _lab = new Lab { ServerCount = 1, WorkerCount = 1 };

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task A_bad_release_is_explained_and_taken_back()
    {
        Lab.NeedsRoot();
        var good = await _lab.ApplyAsync(Describe("exec httpd -f -p 8000"));
        Assert.Contains($"web is at {Lab.Address("agent1")}:8183", good.Succeeded());

        var bad = await _lab.ApplyAsync(Describe("echo no database; exit 3"));
        Assert.Contains("web.1 | no database", bad.Error);
        Assert.Contains("version 2 was rolled back to 1", bad.Error);
        Assert.Contains("daily/web still serves, with 1 of 1 replicas", bad.Error);
        Assert.Contains("Everything is fine.", (await _lab.OrcAsync("status")).Succeeded());

        (await _lab.OrcAsync("rollback", "daily")).Succeeded();
        var events = await _lab.OrcAsync("events", "daily", "--until", "0s");
        Assert.Contains("applied stack daily", events.Succeeded());
        Assert.Contains("freed", (await _lab.OrcAsync("system", "prune", "--cluster")).Succeeded());

        var context = await _lab.CopyToAsync("agent1", Path.Combine(_lab.Laptop, "admin.json"));
        var onWorker = await _lab.OrcOnAsync("agent1", "--context", context, "restart", "web");
        Assert.Contains("to restart the service:  orc restart daily/web", onWorker.Error);
    }

    [Fact]
    public async Task The_history_and_a_prune_follow_the_rollback_of_a_service()
    {
        Lab.NeedsRoot();
        foreach (var version in (string[])["1", "2"])
        {
            (await _lab.PushAsync($"app:{version}", "--cmd", version)).Succeeded();
            (await _lab.ApplyAsync(Describe("exec httpd -f -p 8000", $"app:{version}"))).Succeeded();
        }
        Assert.Equal("", (await _lab.OrcAsync("stack", "history", "daily")).Error);

        (await _lab.OrcAsync("rollback", "daily/web")).Succeeded();

        var history = await _lab.OrcAsync("stack", "history", "daily");
        Assert.Matches("has changed since its last apply: web: image: .*app:2.* -> .*app:1", history.Error);
        Assert.Matches(@"agent1 +\d+\.\d\d / \d+ +.*iB / .*iB +\d+%", await MeasureAsync());
        (await _lab.OrcAsync("system", "prune", "--cluster", "--all")).Succeeded();
        var images = (await _lab.OrcOnAsync("agent1", "images", "--format", "{{.Tag}}")).Succeeded();
        Assert.Equal("1\n", images);
    }

    private async Task<string> MeasureAsync()
    {
        var table = "";
        await Wait.UntilAsync("a measurement of the node", async () =>
        {
            table = (await _lab.OrcAsync("node", "stats")).Succeeded();
            return table.Contains('%');
        });
        return table;
    }

    private static string Describe(string script, string image = "busybox:1") => $$"""
        name: daily
        services:
          web: {image: "{{Lab.Registry}}/{{image}}", init: true, command: [sh, -c, "{{script}}"], ports: ["8183:8000"]}
        """;
}
