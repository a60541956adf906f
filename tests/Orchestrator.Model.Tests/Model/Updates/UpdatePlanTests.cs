using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Jobs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Updates;
using Orchestrator.Tests.Model.Standbys;
using Xunit;
using static Orchestrator.Tests.Model.Updates.UpdateStory;

namespace Orchestrator.Tests.Model.Updates;

public sealed class UpdatePlanTests
{
    [Fact]
    public void The_age_counts_from_the_first_sight_whatever_the_clock_does()
    {
        var story = new UpdateStory();
        story.Cluster.Skip(5 * HourMs);
        story.See("b");
        story.Cluster.Skip(HourMs - 1);
        story.Cluster.SetClock(48 * HourMs);
        Assert.Equal(new UpdatePlan("waits for the minimum age", story.Cluster.NowMs + 1), story.Plan("b"));
        story.Cluster.Skip(1);
        Assert.True(story.Plan("b").IsDue);
    }

    [Fact]
    public void No_digest_is_due_before_its_age_or_outside_the_window() =>
        Gen.Select(Gen.Char["abcd"], Gen.Int[0, 100]).Array[1, 12].Seeded().Sample(steps =>
        {
            var story = new UpdateStory(Followed("web", window: "0-29 * * * *"));
            var firstMs = new Dictionary<string, long>();
            foreach (var (digest, minutes) in steps.Select(step => ($"{step.Item1}", step.Item2)))
            {
                story.See(digest);
                firstMs.TryAdd(digest, story.Cluster.NowMs);
                story.Cluster.Skip(minutes * 60_000L);
                var nowMs = story.Cluster.NowMs;
                var isRight = nowMs - firstMs[digest] >= HourMs && nowMs % HourMs < HourMs / 2;
                Assert.Equal(isRight && digest != "a", story.Plan(digest).IsDue);
            }
        }, iter: 30);

    [Fact]
    public void A_window_is_in_local_time()
    {
        var policy = new AutoUpdate { Window = "* 2-4 * * *", Zone = new ZoneRules { FirstOffsetS = 3600 } };
        Assert.Equal(HourMs, UpdateWindow.FindOpenMs(policy, 1));
        Assert.Equal(4 * HourMs - 1, UpdateWindow.FindOpenMs(policy, 4 * HourMs - 1));
        Assert.Equal(25 * HourMs, UpdateWindow.FindOpenMs(policy, 4 * HourMs));
    }

    [Fact]
    public void A_tag_that_moves_too_often_is_a_finding_until_it_rests()
    {
        var story = new UpdateStory();
        for (var i = 0; i < 30; i++)
        {
            story.See($"d{i}");
            story.Cluster.Skip(HourMs / 10);
        }
        Assert.Contains("more often than its min_age", Assert.Single(story.Findings).Problem, StringComparison.Ordinal);
        story.Cluster.Skip(HourMs);
        Assert.Empty(story.Findings);
        story.See("next");
        Assert.Empty(story.Findings);
    }

    [Fact]
    public void Services_with_other_policies_are_updated_one_at_a_time_and_a_dependency_first()
    {
        var web = Followed("web").With(spec => spec.DependsOn.Add(new Dependency { Service = "work" }));
        var story = new UpdateStory(web, Followed("work").With(spec => spec.AutoUpdate.EveryMs = HourMs));
        story.See("b");
        story.See("b", "work");
        story.Cluster.Skip(HourMs);
        Assert.Equal("waits, because shop/work is updated first", story.Plan("b").Text);
        story.Cluster.Do(story.Update("b", "work"));
        Assert.Equal("waits, because a rollout of shop/work is under way", story.Plan("b").Text);
        Assert.NotNull(story.Cluster.Propose(story.Update("b")).Refusal);
        story.Cluster.Settle(2000);
        Assert.Equal("waits, because its stack has just changed", story.Plan("b").Text);
        story.Cluster.Skip(PauseMs);
        Assert.True(story.Plan("b").IsDue);
    }

    [Fact]
    public void A_service_that_does_not_serve_cannot_prove_a_digest()
    {
        var story = new UpdateStory();
        story.See("b");
        story.Cluster.Skip(HourMs);
        story.Cluster.SetReady(story.Cluster.Live("web")[0], ready: false);
        Assert.Equal("waits, because not all of its replicas serve", story.Plan("b").Text);
        story.Cluster.Do(Specs.Scale("shop/web", 0));
        Assert.Equal("waits, because it has no replica", story.Plan("b").Text);
    }

    [Theory]
    [InlineData("linux/amd64 linux/s390x", "", null)]
    [InlineData("linux/s390x", "", "the new image is not for linux/amd64")]
    [InlineData("linux/amd64", "/data", "only one of the two images stores data in /data")]
    public void An_image_needs_the_platforms_and_volumes_of_the_running_one(string platforms, string path, string? text)
    {
        var story = new UpdateStory();
        var image = new NewImage("b", platforms.Split(' '), path.Length > 0 ? [path] : [], IsSame: false);
        Assert.Equal(text, image.FindObstacle(story.Cluster.State, story.Web)?.Split(';')[0]);
    }

    [Fact]
    public void The_nodes_keep_the_snapshot_of_an_update_for_a_week()
    {
        var story = new StandbyStory();
        var (cluster, db) = (story.Cluster, story.Cluster.State.Services["shop/db"]);
        story.ReportCopy("b");
        List<UpdateSnapshot> found = [new UpdateSnapshot { Volume = "shop_data", Name = "s" }];

        var details = new UpdateImage { Snapshots = { found } };
        cluster.Do(new NewImage("b", [], [], IsSame: false).Update(cluster.State, db, details));

        Assert.Equal(found, story.OrdersOf("b").Kept);
        var later = story.Facts with { ClusterMs = cluster.NowMs + 7 * 24 * HourMs };
        Assert.Empty(new NodeOrders(cluster.State, [story.Group], later).For("b").Kept);
    }
}
