using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;
using Xunit;
using static Orchestrator.Tests.Model.Sources.SourceCluster;

namespace Orchestrator.Tests.Model.Sources;

public sealed class DriftTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Drift_is_a_plan_and_is_repaired_only_by_the_setting(bool repairs)
    {
        var cluster = Deployed(repairs);
        Assert.Empty(cluster.Findings);

        cluster.Act(null, Specs.Scale("shop/web", 3));
        cluster.Cluster.Settle();

        Assert.Equal(["replicas: 3 -> 1"], Assert.Single(Assert.Single(cluster.Drifts).Actions).Fields);
        Assert.Contains("orc git repair shop", Assert.Single(cluster.Findings).Remedy);
        Assert.Equal(repairs, Repairs(cluster).Any());
    }

    [Theory]
    [InlineData("rollback")]
    [InlineData("undo")]
    [InlineData("remove")]
    public void A_step_back_by_hand_holds_until_a_commit_changes_the_stack(string step)
    {
        var cluster = Deployed(repairs: true);
        cluster.Push("shop=2");
        cluster.Deploy(Shop("next"));

        Assert.Null(step switch
        {
            "rollback" => cluster.Apply(null, Shop(), reverts: true),
            "remove" => cluster.Act(null, new Operation { RemoveStack = new RemoveStack { Name = "shop" } }),
            _ => cluster.Act(null, new Operation
            {
                SteerRollout = new SteerRollout { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo },
            }),
        });
        cluster.Cluster.Settle();
        cluster.Push("shop=2");

        Assert.Empty(Repairs(cluster).Concat(SourceSteps.FindDue(cluster.Source)));
        Assert.Contains("because bob has rolled it back", Assert.Single(cluster.Findings).Problem);
        cluster.Push("shop=3");
        cluster.Deploy(Shop("mended"));
        Assert.Equal("", cluster.Source.Stacks[0].HeldBy);
    }

    [Fact]
    public void A_rollback_by_hand_ends_a_repair_that_is_under_way()
    {
        var cluster = Deployed(repairs: true);
        cluster.Apply(null, Shop("by-hand"));
        cluster.Do(new ChangeSource { Queue = Repairs(cluster).Single() });
        var repair = cluster.Begin();

        cluster.Apply(null, Shop("earlier"), reverts: true);

        Assert.NotNull(cluster.Apply(repair, Shop()));
    }

    [Theory]
    [InlineData(FailureAction.Rollback)]
    [InlineData(FailureAction.Pause)]
    public void A_bad_commit_is_one_problem_from_its_apply_to_its_correction(FailureAction action)
    {
        var cluster = Deployed(repairs: true);
        cluster.Push("shop=2");
        var (attempt, bad) = (cluster.Begin(), Shop("bad"));
        bad.Services[0].Update = new RolloutPolicy { FailureAction = action, MonitorMs = 5000 };
        cluster.Apply(attempt, bad);
        var keys = new HashSet<string>();

        for (var step = 0; step < 900; step++)
        {
            cluster.Cluster.Step();
            keys.UnionWith(cluster.Findings.Select(AlertRules.KeyOf));
        }
        cluster.Apply(attempt, Shop(), reverts: true);
        cluster.End(GitRunState.Failed);
        cluster.Cluster.Settle();

        Assert.Single(keys.Append(AlertRules.KeyOf(Assert.Single(cluster.Findings))).Distinct());
        Assert.Empty(Repairs(cluster));
        cluster.Push("shop=1");
        cluster.Deploy(Shop());
        Assert.Empty(cluster.Findings);
    }

    [Fact]
    public void Drift_beside_a_failed_commit_is_repaired_with_the_last_good_one()
    {
        var cluster = Deployed(repairs: true);
        var good = cluster.Source.Head;
        cluster.Push("shop=2");
        cluster.Begin();
        cluster.End(GitRunState.Failed);

        for (var i = 0; i < 12; i++)
        {
            cluster.Cluster.Sleep(60_000);
            cluster.Act(null, Specs.Scale("shop/web", 0));
            Assert.Equal(["drift", "run"], cluster.Findings.Select(finding => finding.Part).Order());
            cluster.Do(new ChangeSource { Queue = Repairs(cluster).Single() });
            cluster.Deploy(Shop());
        }

        Assert.Equal(good, cluster.Last().Commit);
        Assert.Contains("has failed for stack shop", Assert.Single(cluster.Findings).Problem);
    }

    [Fact]
    public void A_repair_does_not_replace_the_run_of_a_commit()
    {
        var cluster = Deployed(repairs: false);
        cluster.Push("shop=2");

        var refusal = cluster.Change(new ChangeSource { Queue = new GitRun { Stack = "shop", IsRepair = true } });

        Assert.Contains("run 2 deploys a commit", refusal!.Message);
    }

    [Fact]
    public void A_repair_reads_the_last_good_commit_as_its_run_did()
    {
        var cluster = Deployed(repairs: true);
        cluster.Edit(source => source.Settings.Files.Add("other.yaml"));
        cluster.Push("shop=2");
        cluster.Begin();
        Assert.Equal(["other.yaml"], cluster.Last().Layout.Files);
        cluster.End(GitRunState.Failed);
        cluster.Act(null, Specs.Scale("shop/web", 3));

        cluster.Do(new ChangeSource { Queue = Repairs(cluster).Single() });
        cluster.Begin();

        Assert.Equal(new GitLayout { Directory = "stacks/shop" }, cluster.Last().Layout);
        Assert.Empty(SourceLayout.With(cluster.Source.Settings, cluster.Last().Layout).Files);
    }

    [Fact]
    public void Drift_beside_a_plan_that_awaits_approval_names_that_plan()
    {
        var cluster = Deployed(repairs: false);
        cluster.Edit(source => source.Settings.NeedsApproval = true);
        cluster.Push("shop=2");
        cluster.Begin();
        cluster.End(GitRunState.AwaitsApproval);
        cluster.Act(null, Specs.Scale("shop/web", 3));
        cluster.Cluster.Settle();

        var refusal = cluster.Change(new ChangeSource { Queue = new GitRun { Stack = "shop", IsRepair = true } });

        Assert.Contains("orc git approve infra 2", refusal!.Message);
        Assert.Contains("orc git approve infra 2", Assert.Single(cluster.Findings).Remedy);
    }

    [Fact]
    public void The_rollback_of_an_unfinished_rollout_keeps_the_replica_that_still_runs()
    {
        var cluster = Deployed(repairs: false);
        var running = cluster.Cluster.Live("web").Single().Id;
        cluster.Push("shop=2");
        var attempt = cluster.Begin();
        cluster.Apply(attempt, Shop("bad"));

        Assert.Null(cluster.Apply(attempt, Shop(), reverts: true));
        cluster.Cluster.Settle(2000);

        Assert.Equal(running, cluster.Cluster.Live("web").Single().Id);
        Assert.False(cluster.State.Services["shop/web"].IsUnderWay());
    }

    [Fact]
    public void A_commit_waits_while_its_stack_is_stopped()
    {
        var cluster = Deployed(repairs: true);

        cluster.Act(null, new Operation { SwitchStack = new SwitchStack { Name = "shop", Stopped = true } });

        Assert.Contains("orc stack start shop", SourceSteps.FindDelay(cluster.State, "shop"));
    }

    [Fact]
    public void A_restored_source_waits_for_a_person_and_says_so()
    {
        var cluster = Deployed(repairs: false);
        cluster.Push("shop=2");

        var restored = SourceChanges.AfterRestore(cluster.Source);

        Assert.Empty(SourceSteps.FindDue(restored));
        Assert.Contains("orc git resume infra", SourceFindings.Of(cluster.State, restored, [], 0).Single().Remedy);
    }

    [Fact]
    public void A_forge_that_is_down_for_a_moment_raises_no_alert()
    {
        var cluster = Deployed(repairs: false);

        cluster.Do(new ChangeSource { SetProblem = new GitProblem { Message = "no answer" } });

        Assert.Empty(cluster.Findings);
        cluster.Cluster.Sleep(300_000);
        Assert.Equal("source infra: no answer", Assert.Single(cluster.Findings).Problem);
    }

    [Fact]
    public void A_rollback_by_hand_holds_again_when_the_next_commit_fails()
    {
        var cluster = Deployed(repairs: true);
        cluster.Apply(null, Shop("earlier"), reverts: true);
        cluster.Push("shop=2");
        var attempt = cluster.Begin();
        cluster.Apply(attempt, Shop("bad"));

        Assert.Null(cluster.Apply(attempt, Shop("earlier"), reverts: true));
        cluster.End(GitRunState.Failed);

        Assert.Empty(Repairs(cluster));
    }

    [Fact]
    public void Invalid_commits_do_not_let_a_repair_replace_a_failure_that_was_kept()
    {
        var cluster = Deployed(repairs: true);
        cluster.Push("shop=2");
        cluster.Apply(cluster.Begin(), Shop("migrated"));
        cluster.End(GitRunState.Failed);

        for (var i = 0; i < 12; i++)
        {
            cluster.Push($"shop=typo{i}");
            cluster.Begin();
            cluster.End(GitRunState.Failed);
            Assert.Empty(Repairs(cluster));
        }
    }

    [Theory, InlineData(0), InlineData(3)]
    public void The_rollback_of_a_failed_commit_brings_a_scale_back(int replicas)
    {
        var cluster = Deployed(repairs: false);
        cluster.Act(null, Specs.Scale("shop/web", replicas));
        cluster.Push("shop=2");
        cluster.Apply(cluster.Begin(), Shop("bad"));

        var target = cluster.State.Histories["shop"].Applies.Single(each => each.Number == cluster.Last().EarlierApply);

        Assert.Equal(replicas, new WayBack(cluster.State, target).Plan().Spec.Services[0].Replicas);
    }

    [Fact]
    public void A_new_variable_does_not_deploy_the_commit_that_a_person_has_rolled_back()
    {
        var cluster = Deployed(repairs: false);
        cluster.Apply(null, Shop("earlier"), reverts: true);
        var stack = new ReadStack
        {
            Name = "shop", Directory = cluster.Source.Stacks[0].Directory, Digest = ByteString.CopyFromUtf8("other"),
        };
        var read = new ReadHead
        {
            Commit = cluster.Source.Head, SettingsRevision = cluster.Source.SettingsRevision, Stacks = { stack },
        };

        cluster.Do(new ChangeSource { ReadHead = read });

        Assert.Empty(SourceSteps.FindDue(cluster.Source));
        Assert.Contains("has rolled back this commit", cluster.Last().Message);
        var repair = new ChangeSource { Queue = new GitRun { Stack = "shop", IsRepair = true, AskedBy = "ann" } };
        Assert.EndsWith("`orc git deploy shop`", cluster.Last().Message);
        Assert.EndsWith("`orc git deploy shop`", cluster.Change(repair)?.Message);
    }

    private static SourceCluster Deployed(bool repairs)
    {
        var cluster = Following(settings => settings.RepairsDrift = repairs);
        cluster.Push("shop=1");
        cluster.Deploy(Shop());
        return cluster;
    }

    private static IEnumerable<GitRun> Repairs(SourceCluster cluster) =>
        SourceSteps.FindNeeded(cluster.State, cluster.Source, cluster.Drifts, cluster.Cluster.NowMs);
}
