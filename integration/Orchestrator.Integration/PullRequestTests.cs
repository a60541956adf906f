using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Pull requests in a real Gitea get previews of a stack with a real PostgreSQL.</summary>
[Slow(Part.Cluster)]
public sealed class PullRequestTests(Lab lab) : LabTest
{
    private const string Bin = "/usr/lib/postgresql/15/bin", Image = $"{Lab.Registry}/postgres:1";
    private const string Schema = "create table if not exists orders (item text);";

    private string Host => $"{Name}.test";

    private string Compose => $$"""
        services:
          db:
            image: {{Image}}
            command:
              - sh
              - -c
              - |
                cd /pg; chown postgres .; run="/usr/bin/setpriv --reuid 70 --regid 70 --clear-groups {{Bin}}"
                [ -d data ] || $$run/initdb -D data -N -A trust --locale C
                echo 'host all all all trust' >data/pg_hba.conf
                exec $$run/postgres -D data -h '*' -k '' -c jit=off
            stop_signal: SIGINT
            volumes: ["rows:/pg"]
            healthcheck: {test: "{{Bin}}/pg_isready -h 127.0.0.1", interval: 1s, retries: 60}
          web:
            build: .
            stop_signal: SIGKILL
            depends_on: {db: {condition: service_healthy} }
            healthcheck: {test: "wget -qO- 127.0.0.1", interval: 1s, retries: 60}
            x-orc-http: {host: {{Host}}, port: 80}
        volumes: {rows: }
        """;

    [Fact]
    public async Task A_request_gets_the_rows_of_production_and_its_end_removes_everything()
    {
        await using var git = await DeployAsync();
        var (preview, first) = ($"{Name}.pr-1", await BranchAsync(git, "Änderung/#1", "add price int default 3"));
        await git.GiteaAsync("pull", Name, "Änderung/#1");

        var status = await git.AwaitStatusesAsync(first, $"orc/{preview} success");
        var (link, login) = (status.Split(' ')[2], await LoginAsync(preview));
        Assert.DoesNotContain(login.Split(':')[1], status + (await git.OrcAsync("logs")).Succeeded());
        Assert.Contains("401", await AskAsync(link));
        await AwaitPageAsync(link, "tea|3", login);

        await SqlAsync(preview, "insert into orders values ('cake')");
        git.Write("migrate.sql", $"{Schema} alter table orders drop item;");
        await git.AwaitStatusesAsync(await git.PushAsync("Drop a column"), $"orc/{preview} success");
        await AwaitPageAsync(link, "3\n3", login);
        Assert.Equal("tea", await AskAsync($"http://{Host}/"));
        await git.RunBrowserAsync("previews", Name, link, login.Split(':')[1], GiteaRepository.Base);

        await git.GiteaAsync("close", Name, "1");
        await Wait.UntilAsync(async () => (await lab.OrcListAsync("preview", "ls", Name)).Count == 0);
        Assert.Contains("404", await AskAsync(link, login));
        Assert.DoesNotContain("pr-1", (await lab.OrcAsync("volume", "ls")).Succeeded());
        foreach (var agent in Lab.Agents)
            await Wait.UntilAsync(async () => !(await ListOnAsync(agent)).Contains(preview, StringComparison.Ordinal));
        Assert.Equal("tea", await AskAsync($"http://{Host}/"));
        Assert.Single(await lab.OrcListAsync("stack", "history", Name));
    }

    [Fact]
    public async Task A_fork_needs_a_switch_and_gets_no_rows_and_a_dead_forge_removes_nothing()
    {
        await using var git = await DeployAsync();
        await git.GiteaAsync("api", "POST", "orgs", """{"username": "strangers"}""");
        await git.GiteaAsync("api", "POST", $"repos/ann/{Name}/forks", """{"organization": "strangers"}""");
        var commit = await BranchAsync(git, "own", "add price int");
        await git.GitAsync("push", "-q", $"{git.Pages}/strangers/{Name}.git", "HEAD:refs/heads/foreign");
        await git.GiteaAsync("pull", Name, "strangers:foreign");
        await git.GitAsync("push", "-q", "origin", "HEAD:refs/for/main/agit");
        await git.GiteaAsync("pull", Name, "own");
        await git.AwaitStatusesAsync(commit, Green(3));
        Assert.Single((await git.ShowAsync())["source"]!["pulls"]!.AsArray());
        (await lab.OrcAsync("preview", "rm", $"{Name}.pr-3")).Succeeded();

        (await git.OrcAsync("set", "--preview-forks")).Succeeded();
        await git.AwaitStatusesAsync(commit, Green(1), Green(2), Green(3));
        foreach (var number in new[] { 1, 2 })
            Assert.Equal("0", await SqlAsync($"{Name}.pr-{number}", "select count(*) from orders"));

        await git.GiteaAsync("stop");
        await git.OrcAsync("sync");
        await Wait.UntilAsync(async () => (await git.ProblemsAsync()).Count > 0);
        var previews = await lab.OrcListAsync("preview", "ls", Name);
        Assert.Equal(["pr-1", "pr-2"], previews.Select(each => Lab.Text(each!, "name")).Order(StringComparer.Ordinal));
    }

    private string Green(int number) => $"orc/{Name}.pr-{number} success";

    private async Task<GiteaRepository> DeployAsync()
    {
        (await lab.ScriptAsync("push", "postgres:1", Lab.ImageFile("postgres"), "--cmd", "sh")).Succeeded();
        (await lab.OrcAsync("stack", "allow", Name, $"host:{Host}", "preview:data")).Succeeded();
        var git = await GiteaRepository.StartAsync(lab, Name);
        git.Write("compose.yaml", Compose);
        git.Write("migrate.sql", Schema);
        git.Write("index.cgi", "#!/bin/sh\necho\npsql -Atc 'select * from orders'\n");
        git.Write("Dockerfile", $"""
            FROM {Image}
            ENV PATH={Bin}:/bin PGHOST=db PGUSER=postgres
            COPY --chmod=755 index.cgi /www/cgi-bin/
            COPY migrate.sql /
            CMD psql -f /migrate.sql && exec httpd -f -p 80 -h /www
            """);
        var commit = await git.PushAsync("Open the shop");
        await git.AddOverSshAsync("--previews", "--every", "1h");
        await git.AddWebhookAsync();
        await git.AwaitStatusesAsync(commit, $"orc/{Name} success");
        await SqlAsync(Name, "insert into orders values ('tea')");
        return git;
    }

    private static async Task<string> BranchAsync(GiteaRepository git, string branch, string migration)
    {
        await git.GitAsync("switch", "-qc", branch);
        git.Write("migrate.sql", $"{Schema} alter table orders {migration};");
        return await git.PushAsync("Change the orders");
    }

    private async Task<string> SqlAsync(string stack, string statement) =>
        (await lab.OrcAsync("exec", $"{stack}/web", "--", "psql", "-Atc", statement)).Succeeded().Trim();

    private async Task<string> LoginAsync(string preview)
    {
        var login = JsonNode.Parse((await lab.OrcAsync("preview", "password", preview, "-o", "json")).Succeeded())!;
        return $"{login["user"]}:{login["password"]}";
    }

    private async Task<string> ListOnAsync(string agent) =>
        (await lab.OrcOnAsync(agent, "image", "ls")).Succeeded()
        + (await lab.OrcOnAsync(agent, "volume", "ls")).Succeeded();

    private async Task<string> AskAsync(string url, string login = "nobody:nothing")
    {
        string[] curl = ["curl", "-fsS", "-m", "20", "--connect-to", $"::{Lab.Address("agent1")}:", "-u", login, url];
        var result = await lab.ScriptAsync("run", ["client", .. curl]);
        return (result.ExitCode == 0 ? result.Output : result.Error).Trim();
    }

    private Task<TimeSpan> AwaitPageAsync(string url, string page, string login) => Wait.UntilNoErrorAsync(
        page, async () => await AskAsync(url, login) is var text && text == page ? "" : $"> {text}");
}
