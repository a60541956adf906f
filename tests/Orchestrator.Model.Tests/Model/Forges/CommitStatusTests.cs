using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Xunit;

namespace Orchestrator.Tests.Model.Forges;

public sealed class CommitStatusTests
{
    [Theory]
    [InlineData("a:web:Succeeded a:db:Queued b::Failed", "b:orc/shop:Failed a:orc/db:Queued a:orc/web:Succeeded")]
    [InlineData("a:web:Succeeded:Succeeded a:db:Failed:Queued", "a:orc/db:Failed")]
    [InlineData("a:web:Queued:Queued", "")]
    [InlineData("a:web:Failed a:web:Deploying", "a:orc/web:Deploying")]
    [InlineData("a:web:Failed:Queued a:web:Succeeded:Succeeded", "a:orc/web:Succeeded")]
    [InlineData("a:web:Deploying:Deploying a:web:Skipped:Queued", "a:orc/web:Deploying")]
    [InlineData("a:web:Failed:Deploying a:web:Skipped:Skipped", "a:orc/web:Failed")]
    [InlineData("a:web:Skipped:Queued b:web:Queued:Queued", "a:orc/web:Skipped")]
    [InlineData("a:web:Failed:Failed a:web:Skipped:Queued", "a:orc/web:Failed")]
    [InlineData("a:shop:Failed:Failed a::Succeeded", "a:orc/shop:Failed")]
    [InlineData("a::Failed:Failed a::Succeeded", "a:orc/shop:Succeeded")]
    [InlineData("a::Failed:Failed a:web:Queued:Queued", "a:orc/shop:Skipped")]
    [InlineData("a::Failed:Skipped a:web:Queued:Queued", "")]
    [InlineData("a::Failed:Skipped", "")]
    public void The_forge_gets_the_newest_run_of_each_commit_and_stack(string runs, string expected) => Assert.Equal(
        expected.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        CommitStatuses.Due(SourceWith(runs)).Select(s => $"{s.Run.Commit.Id}:{s.Context}:{s.Run.State}"));

    // The state keeps untold runs longer, so such a run would be the newest one some day.
    [Fact]
    public void A_status_also_covers_the_older_runs_that_were_never_told() => Assert.Equal(
        [1, 3],
        Assert.Single(CommitStatuses.Due(SourceWith("a:web:Skipped a:web:Failed:Failed a:web:Succeeded:Queued")))
            .Covered.Select(run => run.Number));

    [Theory]
    [InlineData(false, "main")]
    [InlineData(true, "refs/merge-requests/7/head")]
    public void The_status_of_a_fork_names_no_branch_of_the_project(bool isFork, string expected)
    {
        var source = SourceWith("a:web:Failed");
        source.Runs[0].Pull = new GitPullOrigin { Number = 7 };
        source.Pulls.Add(
            new GitPull { Number = 7, Branch = "main", Ref = "refs/merge-requests/7/head", IsFork = isFork });

        Assert.Equal(expected, Assert.Single(CommitStatuses.Due(source)).Branch);
    }

    [Fact]
    public void A_source_without_a_token_or_a_forge_posts_nothing()
    {
        var source = SourceWith("a:web:Failed");

        Assert.Empty(CommitStatuses.Due(new GitSource(source) { Keys = new GitKeys() }));
        Assert.Empty(CommitStatuses.Due(new GitSource(source) { Settings = new GitSettings { Forge = Forge.None } }));
    }

    [Fact]
    public void A_description_is_one_short_line_without_private_text()
    {
        var source = SourceWith("a:web:Failed");
        source.Runs[0].RolledBack = true;
        source.Runs[0].Message = $"web\n😀wrote {new PrivateText("hunter2")} {new string('x', 500)}";

        var description = CommitStatuses.Due(source)[0].Description;

        Assert.StartsWith("Rolled back: web wrote (hidden) xx", description);
        Assert.Equal(CommitStatuses.DescriptionMost, description.Length);
    }

    [Theory]
    [InlineData("https://example.com/orc/", 0, "", "https://example.com/orc/#/runs/shop/1")]
    [InlineData("", 443, "*.example.com orc.example.com", "https://orc.example.com/#/runs/shop/1")]
    [InlineData("", 4603, "", "https://[fd00::1]:4603/#/runs/shop/1")]
    [InlineData("", 0, "", "")]
    public void The_link_leads_to_the_run(string dashboard, int port, string hosts, string link)
    {
        var source = SourceWith("a:web:Failed");
        source.Settings.DashboardUrl = dashboard;
        var cluster = new Cluster
        {
            Web = new WebListener { Port = port, Hosts = { hosts.Split(' ', StringSplitOptions.RemoveEmptyEntries) } },
            Servers = { new ServerMember { ApiAddress = "[fd00::1]:4600" } },
        };

        Assert.Equal(link, CommitStatuses.LinkTo(source, source.Runs[0], cluster));
    }

    [Theory]
    [InlineData("git@github.com:a/b.git", Forge.Unknown, "", "https://api.github.com/repos/a/b")]
    [InlineData("ssh://git@ssh.github.com:443/a/b", Forge.Unknown, "", "https://api.github.com/repos/a/b")]
    [InlineData("https://acme.ghe.com/a/b", Forge.Unknown, "", "https://api.acme.ghe.com/repos/a/b")]
    [InlineData("https://github.com.lan/a/b", Forge.Github, "", "https://github.com.lan/api/v3/repos/a/b")]
    [InlineData("git@gitlab.com:a/sub/b.git", Forge.Unknown, "", "https://gitlab.com/api/v4/projects/a%2Fsub%2Fb")]
    [InlineData("https://h/lab/a/b", Forge.Gitlab, "https://h/lab/", "https://h/lab/api/v4/projects/a%2Fb")]
    [InlineData("git@h:lab/b", Forge.Gitlab, "https://h/lab", "https://h/lab/api/v4/projects/lab%2Fb")]
    [InlineData("https://h:3000/tea/a/b.git", Forge.Gitea, "", "https://h:3000/tea/api/v1/repos/a/b")]
    [InlineData("ssh://git@h:2222/a/b.git", Forge.Gitea, "", "https://h/api/v1/repos/a/b")]
    [InlineData("ssh://git@h:2222/a/b.git", Forge.Gitea, "http://w:3000", "http://w:3000/api/v1/repos/a/b")]
    public void Each_forge_has_its_address(string url, Forge forge, string pages, string expected) => Assert.Equal(
        $"{expected}/statuses/c0",
        ForgeSite.Of(new GitSettings { Url = url, Forge = forge, ForgeUrl = pages })!.StatusUrl("c0"));

    /// <summary>Each run is COMMIT:STACK:STATE, and may end with the state that was told.</summary>
    internal static GitSource SourceWith(string runs) => new()
    {
        Name = "shop", Settings = new GitSettings { Url = "https://h/a/b" }, Keys = new GitKeys { HasToken = true },
        Runs = { runs.Split(' ').Select((run, index) => RunOf(run.Split(':'), index + 1)) },
    };

    private static GitRun RunOf(string[] parts, int number)
    {
        var run = new GitRun
        {
            Number = number, Commit = new GitCommit { Id = parts[0] }, Stack = parts[1],
            State = Enum.Parse<GitRunState>(parts[2]),
        };
        if (parts.Length > 3)
            run.Told = Enum.Parse<GitRunState>(parts[3]);
        return run;
    }
}
