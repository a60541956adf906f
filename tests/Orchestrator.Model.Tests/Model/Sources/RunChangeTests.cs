using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Xunit;
using static Orchestrator.Tests.Model.Sources.SourceCluster;

namespace Orchestrator.Tests.Model.Sources;

public sealed class RunChangeTests
{
    [Fact]
    public void The_apply_of_an_attempt_that_was_given_up_is_refused()
    {
        var cluster = Following();
        cluster.Push("shop=1");
        var first = cluster.Begin();

        cluster.End(GitRunState.Queued);

        Assert.Equal(RefusalKind.Forbidden, cluster.Apply(first, Shop())!.Kind);
        Assert.Null(cluster.Apply(cluster.Begin(), Shop()));
    }

    [Fact]
    public void A_run_that_has_applied_is_not_queued_again()
    {
        var cluster = Following();
        var head = cluster.Push("shop=1");
        var attempt = cluster.Begin();
        cluster.Apply(attempt, Shop());

        cluster.End(GitRunState.Queued);

        Assert.Equal(GitRunState.Deploying, cluster.Last().State);
        Assert.NotNull(cluster.Apply(attempt, Shop("again")));
        Assert.Equal(head.Commit, Assert.Single(cluster.State.Histories["shop"].Applies).Origin.Commit);
    }

    [Fact]
    public void A_pause_stops_a_build_but_a_new_secret_for_the_webhook_does_not()
    {
        var cluster = Following();
        cluster.Push("shop=1");
        var attempt = cluster.Begin();

        cluster.Edit(source => source.Keys.HasWebhook = true);
        Assert.Equal(attempt.Id, cluster.Last().Login);
        cluster.Do(new ChangeSource { Pause = true });

        Assert.NotNull(cluster.Apply(attempt, Shop()));
        Assert.NotNull(cluster.TryBegin(cluster.Last()));
        cluster.Do(new ChangeSource { Pause = false });
        cluster.Deploy(Shop());
    }

    [Fact]
    public void A_plan_applies_nothing_until_it_is_approved()
    {
        var cluster = Following(settings => settings.NeedsApproval = true);
        cluster.Push("shop=1");

        Assert.Equal(RefusalKind.Forbidden, cluster.Apply(cluster.Begin(), Shop())!.Kind);
        cluster.End(GitRunState.AwaitsApproval);

        Assert.Empty(SourceSteps.FindDue(cluster.Source));
        cluster.Do(Approve(cluster.Last()));
        cluster.Deploy(Shop());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_approval_holds_only_for_its_own_plan(bool byCommit)
    {
        var cluster = Following(settings =>
            (settings.NeedsApproval, settings.Directory, settings.Stack) = (true, ".", "shop"));
        cluster.Push("shop=1");
        cluster.Begin();
        cluster.End(GitRunState.AwaitsApproval);
        var read = cluster.Last();

        if (byCommit)
            cluster.Push("shop=2");
        else
            cluster.Apply(null, Shop("by-hand"));

        Assert.Contains("is outdated", cluster.Change(Approve(read))!.Message);
        Assert.Equal(byCommit ? 0 : 1, SourceSteps.FindNeeded(cluster.State, cluster.Source, [], 0).Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failed_run_rolls_back_unless_a_person_was_faster(bool personApplies)
    {
        var cluster = Following();
        cluster.Push("shop=1");
        cluster.Deploy(Shop());
        cluster.Push("shop=2");
        var attempt = cluster.Begin();
        cluster.Apply(attempt, Shop("bad"));

        if (personApplies)
            cluster.Apply(null, Shop("mended"));

        Assert.Equal(personApplies, cluster.Apply(attempt, Shop(), reverts: true) is not null);
        Assert.Equal((1, !personApplies), (cluster.Last().EarlierApply, cluster.Last().RolledBack));
    }

    [Fact]
    public void A_removed_source_takes_its_tokens_along()
    {
        var cluster = Following();
        cluster.Push("shop=1");
        var attempt = cluster.Begin();

        cluster.Do(new ChangeSource { Remove = new Nothing() });

        Assert.NotNull(cluster.Apply(attempt, Shop()));
        Assert.Empty(cluster.State.Accounts.Logins);
    }

    [Fact]
    public void No_order_of_events_loses_the_last_commit_or_applies_a_run_twice() =>
        Gen.Int[0, 6].Array[1, 40].Seeded().Sample(Play, iter: 150);

    private static void Play(int[] events)
    {
        var cluster = Following();
        var (version, attempts, applied) = (1, new List<Login>(), new List<int>());
        cluster.Push("shop=1");
        foreach (var next in events.Concat([4, 6, 1, 2, 4]))
        {
            var due = SourceSteps.FindDue(cluster.Source).FirstOrDefault();
            if (next == 0)
                cluster.Push($"shop={++version}");
            if (next == 1 && due is not null && cluster.TryBegin(due) is null)
                attempts.Add(cluster.State.Accounts.Logins[cluster.Source.FindRun(due.Number)!.Login]);
            if (next == 2)
                applied.AddRange(attempts.Where(each => cluster.Apply(each, Shop($"v{each.Run.Run}")) is null)
                    .Select(each => each.Run.Run).ToList());
            if (next is 3 or 4 && due?.IsUnderWay() == true)
                cluster.Do(EndOf(due, next == 4 && due.AppliedRevision > 0));
            if (next is 5 or 6)
                cluster.Do(new ChangeSource { Pause = next == 5 });
        }

        Assert.Equal(applied.Distinct().Order(), applied);
        Assert.Equal(cluster.Source.Head, cluster.Source.Stacks[0].Deployed);
        Assert.Empty(cluster.State.Accounts.Logins);
    }

    private static ChangeSource EndOf(GitRun run, bool succeeds) => new ChangeSource
    {
        End = new EndGitRun { Run = run.Number, State = succeeds ? GitRunState.Succeeded : GitRunState.Queued },
    };

    private static ChangeSource Approve(GitRun run) =>
        new ChangeSource { Approve = new GitRun { Number = run.Number, ApprovedBy = "bob" } };
}
