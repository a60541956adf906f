using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.History;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Stacks;
using Orchestrator.Tests.Model.Volumes;
using Xunit;
using static Orchestrator.Tests.Model.Updates.UpdateStory;

namespace Orchestrator.Tests.Model.Updates;

public sealed class UpdateChangeTests
{
    private static readonly Operation s_undo = new Operation
    {
        SteerRollout = new SteerRollout { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo },
    };

    [Fact]
    public void The_key_replaces_no_replica()
    {
        var story = new UpdateStory(Followed("web").With(spec => spec.AutoUpdate = null));
        var replica = story.Cluster.Live("web").Single().Id;
        story.Apply(Followed("web"));
        story.Apply(Followed("web", window: "* 3 * * *"));
        Assert.Equal((replica, 1), (story.Cluster.Live("web").Single().Id, story.Web.Version));
    }

    [Fact]
    public void An_update_changes_only_the_digest_and_is_an_apply_in_the_history()
    {
        var story = new UpdateStory(Followed("web"), Followed("work"));
        story.Cluster.Do(Specs.Scale("shop/web", 3), Specs.Scale("shop/work", 2));
        var before = story.Cluster.State;
        story.Finish("b");
        Assert.Contains(new Timeline(before, story.Cluster.State, 0).Events, happened => happened.Apply == 2);
        Assert.Equal(["b", "b", "b"], story.Cluster.Live("web").Select(r => r.Spec.Container.ImageDigest));
        Assert.Equal(["a", "a"], story.Cluster.Live("work").Select(r => r.Spec.Container.ImageDigest));
        var apply = EarlierApplies.Describe(story.Cluster.State.Histories["shop"].Applies).Last();
        Assert.Equal(("cluster:update", "web: image: app@a -> app@b"), (apply.User, apply.Changes.Single()));
    }

    [Fact]
    public void A_failed_digest_is_not_promised_for_the_next_apply()
    {
        var story = new UpdateStory(Followed("web"), Followed("work").With(spec => spec.AutoUpdate = null));
        story.Fail("b");

        Assert.Equal("skips it, because it has failed in shop/web", story.Plan("b", "work").Text);
        Assert.Equal("gets it with an update, or with the next `orc apply`", story.Plan("c", "work").Text);
    }

    [Theory]
    [InlineData(FailureAction.Pause)]
    [InlineData(FailureAction.Continue)]
    public void A_failed_update_is_rolled_back_with_one_finding_and_never_tried_again(FailureAction action)
    {
        var story = new UpdateStory(
            Followed("web").With(spec => spec.Update = new RolloutPolicy { FailureAction = action }), Followed("work"));
        story.Fail("b");
        Assert.Equal("a", story.Cluster.Live("web").Single().Spec.Container.ImageDigest);
        Assert.Contains("--retry shop/web", Assert.Single(story.Findings).Remedy, StringComparison.Ordinal);
        Assert.Equal("skips it, because it has failed in shop/web", story.Plan("b", "work").Text);
        Assert.NotNull(story.Cluster.Propose(story.Update("b")).Refusal);

        story.Cluster.Do(story.Update("b", isAutomatic: false));

        Assert.Equal(("b", 0), (story.DigestOf(), story.Web.UpdateRecord.Rejected.Count));
    }

    [Fact]
    public void After_several_failed_updates_the_finding_also_names_the_way_before_the_first()
    {
        var story = new UpdateStory();

        foreach (var digest in new[] { "b", "c", "d" })
            story.Fail(digest, isSaved: true);

        Assert.Matches("--with-data`; .* earlier failed .* add --to ", Assert.Single(story.Findings).Remedy);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_finding_about_a_failed_update_stays_for_a_week_or_until_the_next_rollout(bool isMended)
    {
        var story = new UpdateStory();
        story.Fail("b");
        story.Cluster.Skip(6 * 24 * HourMs);
        Assert.Contains("was rolled back", Assert.Single(story.Findings).Problem, StringComparison.Ordinal);

        if (isMended)
            story.Finish("c");
        else
            story.Cluster.Skip(24 * HourMs);

        Assert.Empty(story.Findings);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_digest_that_a_user_has_rolled_back_is_skipped(bool isWholeStack)
    {
        var story = new UpdateStory();
        story.Finish("b");
        if (isWholeStack)
            story.Revert(1);
        else
            story.Cluster.Do(s_undo);
        Assert.Equal("a", story.DigestOf());
        Assert.Equal("skips it, because shop/web was rolled back from it", story.Plan("b").Text);
    }

    [Theory]
    [InlineData("app")]
    [InlineData("other")]
    public void The_rollback_of_a_later_apply_does_not_bring_a_failed_digest_back(string image)
    {
        var story = new UpdateStory();
        story.Fail("b");
        story.Apply(Followed("web").With(spec => (spec.Container.User, spec.Container.Image) = ("1", image)));
        story.Revert(2);
        Assert.Equal(("a", ""), (story.DigestOf(), story.Web.Spec.Container.User));
    }

    [Fact]
    public void An_apply_wins_against_an_update_in_both_orders()
    {
        var story = new UpdateStory();
        Operation Put(string user) => story.Put(Specs.Stack("shop", Followed("web").With(s => s.Labels["by"] = user)));
        var late = story.Update("b");
        story.Cluster.Do(Put("ann"));
        Assert.Equal(RefusalKind.Conflict, story.Cluster.Propose(late).Refusal.Kind);

        var (first, second) = (Put("bob"), Put("eve"));
        story.Cluster.Do(story.Update("b"));
        story.Cluster.Do(first);

        Assert.Equal(("b", "bob"), (story.DigestOf(), story.Web.Spec.Labels["by"]));
        Assert.Equal(RefusalKind.Conflict, story.Cluster.Propose(second).Refusal.Kind);
    }

    [Fact]
    public void Nothing_but_a_retry_brings_a_failed_digest_back() =>
        Gen.Int[0, 3].Select(Gen.Int[1, 9]).Array[1, 6].Seeded().Sample(steps =>
        {
            var story = new UpdateStory();
            story.Fail("bad");
            foreach (var (kind, number) in steps)
            {
                if (kind == 0)
                    story.Apply(Followed("web", "bad").With(spec => spec.Container.User = $"{number}"));
                else if (kind == 1)
                    story.Revert(1 + number % story.Cluster.State.Histories["shop"].Applies.Count);
                else
                    story.Cluster.Propose(story.Update(kind == 2 ? "bad" : $"d{number}"));
                story.Cluster.Settle(2000);
                Assert.NotEqual("bad", story.DigestOf());
            }
        }, iter: 30);

    [Fact]
    public void An_update_and_its_rollback_stay_confined()
    {
        var story = new UpdateStory();
        var put = story.Put(Specs.Stack("shop", Followed("web").With(spec => spec.Container.User = "1")));
        story.Cluster.Propose(
            new Change { NowMs = story.Cluster.NowMs, Actor = new Actor { Confined = true }, Operations = { put } });
        story.Cluster.Settle(2000);
        story.Finish("b");
        Assert.True(story.Web.Rollout.Confined);
        story.Fail("c");
        Assert.Equal(("b", true), (story.DigestOf(), story.Web.Rollout.Confined));
    }

    [Fact]
    public void The_steps_of_pre_start_get_the_digest_with_their_service()
    {
        var step = Followed("web-pre-start-1").With(spec => (spec.AutoUpdate, spec.Replicas) = (null, 0));
        var story = new UpdateStory(step, Followed("web").With(spec => spec.DependsOn.Add(new Dependency
        {
            Service = step.Name, Condition = DependencyCondition.ServiceCompletedSuccessfully,
        })));
        story.Finish("b");
        Assert.Equal(("b", "b"), (story.DigestOf(), story.DigestOf(step.Name)));
    }

    [Fact]
    public void Entries_below_the_fourth_level_cannot_update_images()
    {
        var cluster = DataCluster.Start(level: FormatLevel.Third);
        Operation[] operations =
        [
            new Operation { NoteImage = new NoteImage { ServiceId = "shop/db" } },
            new Operation { UpdateImage = new UpdateImage { ServiceId = "shop/db" } },
        ];
        Assert.All(operations, each => Assert.Equal(RefusalKind.Invalid, cluster.Propose(each).Refusal.Kind));
    }
}
