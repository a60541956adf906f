using Xunit;

namespace Orchestrator.Integration;

/// <summary>Makes a source, a preview, a standby and backups with one release, and uses them with the next.</summary>
internal sealed class UpgradedShop(Lab lab, GiteaRepository git)
{
    public const int Port = 8142;
    private const string Site = "site", Preview = "site.pr-1", Volume = "site_rows";
    public static readonly string[] Stacks = [Site, Preview];

    private static string Compose => $$"""
        services:
          web: {build: web, stop_signal: SIGKILL, ports: ["{{Port}}:80"], deploy: {replicas: 3} }
          db:
            image: {{GiteaRepository.Base}}
            command: [sleep, "9999"]
            stop_signal: SIGKILL
            volumes: ["rows:/data", "./config:/config:ro"]
        volumes:
          rows: {x-orc-standby: true}
        """;

    public async Task OpenAsync()
    {
        await OrcAsync("stack", "allow", Site, $"port:{Port}", "preview:data");
        git.Write("compose.yaml", Compose);
        git.Write("config/settings", "sent");
        git.Write("web/Dockerfile", $"FROM {GiteaRepository.Base}\nCOPY index.html /www/\nCMD httpd -f -h /www\n");
        git.Write("web/index.html", "first");
        var commit = await git.PushAsync("Open the shop");
        await git.AddOverSshAsync("--previews", "--every", "1h");
        // The first fetch may have begun before the forge had the key.
        await git.OrcAsync("sync");
        await AwaitRunAsync(commit, Site);
        await InDatabaseAsync(Site, "echo saved >/data/table");
        await Wait.UntilAsync("the first copy", async () =>
            (await lab.OrcListAsync("volume", "ls")).Any(volume => volume!["standby"]?["lagMs"] is not null));
        await OpenPreviewAsync();
        await ScheduleBackupsAsync();
        await InDatabaseAsync(Site, "echo later >>/data/table");
    }

    public async Task RepeatUnchangedAsync()
    {
        (await git.OrcAsync("sync")).Succeeded();
        (await git.OrcAsync("deploy")).Succeeded();
        Assert.Empty(await git.ProblemsAsync());
    }

    public async Task AssertCommitsArriveAsync()
    {
        foreach (var (branch, stack) in new[] { ("next", Preview), ("main", Site) })
        {
            await git.GitAsync("switch", "-q", branch);
            git.Write("web/index.html", branch);
            await AwaitRunAsync(await git.PushAsync("Change the page"), stack);
            Assert.Equal(branch, await OrcAsync("exec", $"{stack}/web.1", "cat", "/www/index.html"));
        }
    }

    public async Task AssertDataIsWholeAsync()
    {
        Assert.Equal("saved\nsent", await InDatabaseAsync(Preview, "cat /data/table /config/settings"));
        var database = (await lab.RunningAsync(Site)).Single(replica => Lab.Text(replica, "serviceId") == "site/db");
        var owner = await lab.HostnameAsync(Lab.Text(database, "nodeId"));
        await OrcAsync("volume", "move", Volume, Lab.Agents.First(agent => agent != owner), "--stop");
        await AwaitRowsAsync("saved\nlater\n");
        await OrcAsync("volume", "backup", "restore", Volume, "--stop");
        await AwaitRowsAsync("saved\n");
        await OrcAsync("volume", "backup", "now", Volume);
        await OrcAsync("volume", "backup", "verify", Volume);
        await OrcAsync("cluster", "backup", "verify", "cluster.backup", "--password-file", "password");
    }

    private async Task OpenPreviewAsync()
    {
        await git.GitAsync("switch", "-qc", "next");
        git.Write("web/index.html", "proposed");
        var commit = await git.PushAsync("Propose a page");
        await git.GiteaAsync("pull", Site, "next");
        await AwaitRunAsync(commit, Preview);
    }

    private async Task ScheduleBackupsAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(lab.Laptop, "password"), "a long password of the test");
        string[] plan = ["/mnt/backups", "--at", "0 0 29 2 *", "--password-file", "password"];
        await OrcAsync(["volume", "backup", "schedule", Volume, .. plan, "--incremental"]);
        await OrcAsync(["cluster", "backup", "schedule", .. plan]);
        await OrcAsync("cluster", "backup", "cluster.backup", "--password-file", "password");
    }

    private async Task AwaitRunAsync(string commit, string stack)
    {
        (await git.OrcAsync("sync")).Succeeded();
        await git.AwaitStatusesAsync(commit, $"orc/{stack} success");
    }

    private Task<TimeSpan> AwaitRowsAsync(string rows) => Wait.UntilAsync(rows, async () =>
        (await lab.OrcAsync("exec", $"{Site}/db", "cat", "/data/table")).Output == rows);

    private Task<string> InDatabaseAsync(string stack, string script) =>
        OrcAsync("exec", $"{stack}/db", "--", "sh", "-c", script);

    private async Task<string> OrcAsync(params string[] arguments) => (await lab.OrcAsync(arguments)).Succeeded();
}
