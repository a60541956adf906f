using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>The cluster follows a repository in a real Gitea.</summary>
public sealed class GitTests(Lab lab) : LabTest
{
    private const string Serves = $"image: '{GiteaRepository.Base}', command: httpd -f -p 80 -h /www";

    [Fact]
    public async Task A_push_is_deployed_and_its_commit_gets_a_status()
    {
        await using var git = await GiteaRepository.StartAsync(lab, Name);
        await git.PushAsync("Begin");
        await git.AddOverSshAsync("--every", "1h");
        await git.AddWebhookAsync();
        // From now on, only the webhook can start a poll.
        Assert.Contains("there is no compose file", (await git.OrcAsync("sync")).Refused());
        git.WriteBuilt(".", Port, "one");

        var status = await git.AwaitStatusesAsync(await git.PushAsync("Open the shop"), $"orc/{Name} success");

        Assert.Contains($":4603/#/runs/{Name}/2 ", status);
        await AwaitPageAsync(Port, "one");
    }

    [Fact]
    [Slow(Part.Cluster)]
    public async Task Only_the_changed_stack_is_updated_and_a_bad_commit_is_rolled_back_with_one_alert()
    {
        await using var git = await GiteaRepository.StartAsync(lab, Name);
        var (filesPort, secretPort) = (TestPorts.Next(), TestPorts.Next());
        await git.AddOverSshAsync("--directory", "stacks/*", "--stack", $"{Name}-", "--every", "1h");
        await git.AddWebhookAsync();
        git.WriteBuilt("stacks/app", Port, "one");
        git.WriteCompose("stacks/files", filesPort, $"{Serves}, volumes: ['./site:/www:ro']");
        git.Write("stacks/files/site/index.html", "from a file");
        git.WriteCompose("stacks/secret", secretPort, $$"""
            build: ., environment: ['WORD=${WORD}'], command: [sh, -c, 'echo $$WORD >/index.html; httpd -f -p 80 -h /']
            """);
        git.Write("stacks/secret/Dockerfile", $"FROM {GiteaRepository.Base}\nRUN date >/built");
        await git.EncryptAsync("stacks/secret/.env", "WORD=sesame\n");

        var first = await git.PushAsync("Add three stacks");
        await git.AwaitStatusesAsync(first, Green("app"), Green("files"), Green("secret"));
        await AwaitPageAsync(filesPort, "from a file");
        await AwaitPageAsync(secretPort, "sesame");
        var others = await ReplicasAsync("files", "secret");

        git.Write("stacks/app/page", "two");
        var good = await git.PushAsync("Show <b>two</b>");
        await git.AwaitStatusesAsync(good, Green("app"));
        await AwaitPageAsync(Port, "two");
        foreach (var command in new[] { $"stack history {Name}-app", $"audit --stack {Name}-app" })
            Assert.Matches($"{good[..8]}.*Ann Lee", (await lab.OrcAsync(command.Split(' '))).Succeeded());

        git.WriteBuilt("stacks/app", Port, "three", "CMD echo the password is hunter2 && false");
        var status = await git.AwaitStatusesAsync(await git.PushAsync("Break it"), $"orc/{Name}-app failure");
        Assert.Contains("Rolled back", status);
        Assert.DoesNotContain("hunter2", status);
        await AwaitPageAsync(Port, "two");
        Assert.Contains("has failed", Assert.Single(await AwaitAlertsAsync($"{Name}-app")));
        Assert.Equal(others, await ReplicasAsync("files", "secret"));
        Assert.Equal(5, (await git.ShowAsync())["source"]!["runs"]!.AsArray().Count);
    }

    [Fact]
    [Slow(Part.Cluster)]
    public async Task Tags_are_followed_over_https_and_a_refused_token_is_one_problem()
    {
        await using var git = await GiteaRepository.StartAsync(lab, Name, hasTls: true);
        var first = await TagAsync(git, "v1.9.0");
        await git.AddAsync(git.HttpUrl, "--tags", "1.x", "--ca-file", Path.Combine(lab.Laptop, "gitea-ca.pem"));
        await git.AwaitStatusesAsync(first, $"orc/{Name} success");

        var second = await TagAsync(git, "v1.10.0");
        await TagAsync(git, "v2.0.0");
        (await git.OrcAsync("sync")).Succeeded();
        await AwaitPageAsync(Port, "v1.10.0");
        await git.AwaitStatusesAsync(second, $"orc/{Name} success");

        var onlyReads = await git.GiteaAsync("token", "read:repository");
        (await lab.TypeAsync(onlyReads, "git", "set", Name, "--token-file", "-")).Succeeded();
        var third = await TagAsync(git, "v1.11.0");
        (await git.OrcAsync("sync")).Succeeded();
        await Wait.UntilAsync(async () => (await git.ProblemsAsync()).Count > 0);
        Assert.Contains($"orc git set {Name} --token-file FILE", Assert.Single(await git.ProblemsAsync()));
        (await git.OrcAsync("set", "--token-file", Path.Combine(lab.Laptop, "gitea.token"))).Succeeded();
        await git.AwaitStatusesAsync(third, $"orc/{Name} success");
        Assert.Empty(await git.ProblemsAsync());
    }

    [Fact]
    [Slow(Part.Cluster)]
    public async Task A_forced_push_and_a_changed_host_key_wait_for_a_person()
    {
        await using var git = await GiteaRepository.StartAsync(lab, Name);
        await DeployAsync(git);
        git.Write("page", "forced");
        await git.GitAsync("commit", "-qa", "--amend", "-m", "Rewrite");
        await git.GitAsync("push", "-qf");
        var forced = await git.GitAsync("rev-parse", "HEAD");

        await RefuseAsync(git, $"--accept {forced[..8]}", "one");
        await git.AwaitStatusesAsync(forced, $"orc/{Name} failure");
        (await git.OrcAsync("sync", "--accept", forced[..8])).Succeeded();
        await git.AwaitStatusesAsync(forced, $"orc/{Name} success");

        var key = await git.GiteaAsync("host-key", "--replace");
        await git.GiteaAsync("up");
        git.Write("page", "from the new host");
        var commit = await git.PushAsync("Move");
        await RefuseAsync(git, $"--host-key {key}", "forced");
        (await git.OrcAsync("set", "--host-key", key)).Succeeded();
        await git.AwaitStatusesAsync(commit, $"orc/{Name} success");
        await AwaitPageAsync(Port, "from the new host");
    }

    [Theory]
    [Slow(Part.Cluster)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_commit_is_deployed_once_although_the_leader_and_the_forge_fail(bool hasApplied)
    {
        await using var git = await GiteaRepository.StartAsync(lab, Name);
        await DeployAsync(git, "--every", "5s");
        git.WriteBuilt(".", Port, "two", hasApplied ? "CMD sleep 8 && httpd -f -p 80 -h /www" : "RUN sleep 8");
        git.WriteCompose(".", Port, "build: ., healthcheck: {test: wget -qO- localhost, interval: 1s, retries: 60}");
        var commit = await git.PushAsync("Take a while");
        await Wait.UntilAsync(async () => (await git.ShowAsync())["source"]!["runs"]!.AsArray() is [_, { } run]
            && Lab.Text(run, "state") == "GIT_RUN_STATE_DEPLOYING"
            && Lab.Text(run, "appliedRevision") != "0" == hasApplied);

        await git.GiteaAsync("stop");
        var leader = await lab.LeaderAsync();
        (await lab.ScriptAsync("kill", leader)).Succeeded();
        await AwaitPageAsync(Port, "two");
        (await lab.ScriptAsync("start", leader)).Succeeded();
        await Wait.UntilAsync(async () => (await git.ProblemsAsync()).Count > 0);
        Assert.Single(await git.ProblemsAsync());
        await git.GiteaAsync("up");

        await git.AwaitStatusesAsync(commit, $"orc/{Name} success");
        Assert.Equal(2, (await lab.OrcListAsync("stack", "history", Name)).Count);
        await Wait.UntilAsync(async () => (await git.ProblemsAsync()).Count == 0);
    }

    [Fact]
    [Slow(Part.Shipped)]
    public async Task A_red_status_leads_to_the_dashboard_where_a_person_steers_the_source()
    {
        await using var git = await GiteaRepository.StartAsync(lab, Name);
        await git.AddOverSshAsync("--directory", "*", "--stack", $"{Name}-");
        await git.AddWebhookAsync();
        git.WriteBuilt("app", Port, "one");
        git.Write("broken/compose.yaml", "services: {web: {imag: nginx}}");

        var commit = await git.PushAsync("<img src=x onerror=alert(1)>");
        var statuses = await git.AwaitStatusesAsync(commit, Green("app"), $"orc/{Name}-broken failure");

        await git.RunBrowserAsync("sources", statuses.Split('\n')[1].Split(' ')[2], Name, $"{Name}-app");
    }

    private string Green(string stack) => $"orc/{Name}-{stack} success";

    private async Task DeployAsync(GiteaRepository git, params string[] options)
    {
        git.WriteBuilt(".", Port, "one");
        await git.PushAsync("Open the shop");
        await git.AddOverSshAsync(options);
        (await git.OrcAsync("sync")).Succeeded();
    }

    private async Task<string> TagAsync(GiteaRepository git, string tag)
    {
        git.WriteBuilt(".", Port, tag);
        var commit = await git.PushAsync($"Release {tag}");
        await git.GitAsync("tag", "-a", "-m", tag, tag);
        await git.GitAsync("push", "-q", "origin", tag);
        return commit;
    }

    private async Task RefuseAsync(GiteaRepository git, string remedy, string page)
    {
        Assert.Contains(remedy, (await git.OrcAsync("sync")).Refused());
        Assert.Contains(remedy, Assert.Single(await git.ProblemsAsync()));
        Assert.Equal(page, await lab.GetAsync("agent1", Port));
    }

    private Task<TimeSpan> AwaitPageAsync(int port, string page) => Wait.UntilNoErrorAsync(
        page, async () => await lab.GetAsync("agent1", port) is var text && text == page ? "" : $"> {text}");

    private async Task<List<string>> ReplicasAsync(params string[] stacks) =>
    [
        .. (await Task.WhenAll(stacks.Select(stack => lab.RunningAsync($"{Name}-{stack}"))))
            .Select(replicas => Lab.Text(Assert.Single(replicas), "id")),
    ];

    // The timeline keeps each alert that was raised, also if it has ended.
    private async Task<List<string>> AwaitAlertsAsync(string stack)
    {
        var token = (await lab.OrcAsync("token", "create", Name, "--role", $"{stack}=viewer")).Succeeded().Trim();
        string[] curl =
        [
            "client", "curl", "-fsS", "--cacert", Path.Combine(lab.Laptop, "cluster-ca.pem"), "--oauth2-bearer", token,
            $"{WebPrograms.Url}v1/Histories/ListEvents?kinds=EVENT_KIND_ALERT&stacks={stack}",
        ];
        async Task<List<string>> ListAsync() =>
        [
            .. JsonNode.Parse((await lab.ScriptAsync("run", curl)).Succeeded())!["events"]!.AsArray()
                .Select(alert => Lab.Text(alert!, "text")),
        ];
        await Wait.UntilAsync("an alert", async () => (await ListAsync()).Count > 0, 2 * Wait.Limit);
        return await ListAsync();
    }
}
