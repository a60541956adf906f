using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Xunit;
using static Orchestrator.Tests.Model.Sources.SourceCluster;

namespace Orchestrator.Tests.Model.Sources;

public sealed class HeadChangeTests
{
    [Fact]
    public void A_commit_queues_only_the_stacks_that_it_changes()
    {
        var cluster = Following();
        cluster.Push("shop=1", "blog=1", "wiki=1");

        var head = cluster.Push("shop=1", "blog=2", "wiki=1");

        var run = Assert.Single(cluster.Source.Runs, run => run.Commit.Equals(head.Commit));
        Assert.Equal(("blog", GitRunState.Queued), (run.Stack, run.State));
        Assert.Equal(["blog"], cluster.Source.Runs.Where(r => r.State == GitRunState.Skipped).Select(r => r.Stack));
    }

    [Fact]
    public void A_commit_that_changes_nothing_is_reported_once()
    {
        var cluster = Following();
        cluster.Push("shop=1");

        cluster.Do(new ChangeSource { ReadHead = cluster.Push("shop=1") });

        Assert.Equal(
            [("shop", GitRunState.Queued), ("", GitRunState.Succeeded)],
            cluster.Source.Runs.Select(run => (run.Stack, run.State)));
    }

    [Fact]
    public void A_refused_commit_does_not_become_the_head()
    {
        var cluster = Following();
        var good = cluster.Push("shop=1");
        var bad = new ReadHead(good)
        {
            Commit = new GitCommit { Id = new string('b', 40) },
            Problem = new GitProblem
            {
                Kind = GitProblemKind.Rewritten, Message = "forced",
                Detail = new string('b', 40)
            },
        };
        cluster.Cluster.Sleep(3_600_000);

        cluster.Do(new ChangeSource { ReadHead = bad });
        cluster.Do(new ChangeSource { ReadHead = bad });

        Assert.Equal(good.Commit, cluster.Source.Head);
        Assert.Single(cluster.Source.Runs, run => run.State == GitRunState.Failed);
        Assert.EndsWith("orc git sync infra --accept bbbbbbbb", Assert.Single(cluster.Findings).Remedy);
    }

    [Fact]
    public void A_vanished_directory_leaves_its_stack_and_finds_it_again()
    {
        var cluster = Following();
        cluster.Push("shop=1");
        cluster.Deploy(Shop());

        cluster.Push();
        cluster.Cluster.Settle();

        Assert.Single(cluster.Cluster.Live("web"));
        Assert.Contains("no longer has its directory stacks/shop", Assert.Single(cluster.Findings).Problem);
        cluster.Push("shop=1");
        Assert.Equal(GitRunState.Queued, cluster.Last().State);
    }

    [Theory]
    [InlineData(true, "stack shop exists already")]
    [InlineData(false, "stack shop has permits")]
    public void A_directory_takes_over_a_stack_only_by_adoption(bool exists, string reason)
    {
        var cluster = Following();
        if (exists)
            cluster.Apply(null, Shop());
        else
            cluster.Permit("shop", "privileged");

        cluster.Push("shop=1");

        Assert.Equal(GitRunState.Failed, cluster.Last().State);
        Assert.Contains($"{reason}; to let the repository take it over", cluster.Last().Message);
        Assert.NotNull(cluster.Change(new ChangeSource { Queue = new GitRun { Stack = "shop" } }));
        cluster.Edit(source => source.Settings.Adopted.Add("shop"));
        cluster.Push("shop=1");
        cluster.Deploy(Shop("next"));
    }

    [Fact]
    public void The_volumes_of_a_removed_stack_need_an_adoption_too()
    {
        var cluster = new SourceCluster();
        cluster.Cluster.Apply(Specs.Service("db").Mount("data"));
        cluster.Act(null, new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        cluster.Cluster.Settle();

        var refusal = cluster.Add(Settings(settings => (settings.Directory, settings.Stack) = (".", "shop")));

        Assert.Contains("has left volumes; to let the repository take it over, add `--adopt shop`", refusal!.Message);
    }

    [Fact]
    public void A_directory_that_never_ran_loses_its_name_to_a_person()
    {
        var cluster = Following();
        cluster.Push("shop=1");
        var attempt = cluster.Begin();

        cluster.Apply(null, Shop("own"));

        Assert.NotNull(cluster.Apply(attempt, Shop("thief")));
        cluster.Push("shop=2");
        Assert.Contains("exists already", cluster.Last().Message);
    }

    [Fact]
    public void A_stack_follows_one_source()
    {
        var cluster = Following();
        cluster.Push("shop=1");

        var refusal = cluster.Add(
            Settings(settings => (settings.Directory, settings.Stack) = (".", "shop")), name: "other");

        Assert.Contains("follows the source infra already", refusal!.Message);
    }

    [Fact]
    public void Two_directories_with_one_name_are_not_deployed()
    {
        var cluster = Following();

        cluster.Push("Shop=1", "shop=2");

        Assert.Contains("stacks/Shop and stacks/shop give the same name", cluster.Last().Message);
        Assert.Empty(SourceSteps.FindDue(cluster.Source));
    }

    [Fact]
    public void A_read_with_old_settings_is_refused()
    {
        var cluster = Following();
        var head = cluster.Push("shop=1");

        cluster.Edit(source => source.Settings.Branch = "next");

        Assert.NotNull(cluster.Change(new ChangeSource { ReadHead = head }));
        Assert.Empty(SourceSteps.FindDue(cluster.Source));
        Assert.Equal(SourceChanges.AnyCommit, cluster.Source.Accepted);
    }

    [Fact]
    public void Only_the_last_runs_are_kept_and_they_survive_a_snapshot()
    {
        var cluster = Following();

        for (var i = 0; i < 25; i++)
            cluster.Push($"shop={i}", "blog=1");

        Assert.Equal(10, cluster.Source.Runs.Count(run => run.Stack == "shop"));
        Assert.Equal(GitRunState.Queued, cluster.Last("blog").State);
        Assert.Equal(cluster.State.Digest(), ClusterState.FromSnapshot(cluster.State.ToSnapshot()).Digest());
    }

    [Fact]
    public void Sources_need_the_fourth_format_level() =>
        Assert.Contains("earlier release", new SourceCluster(FormatLevel.Third).Add(Settings())!.Message);
}
