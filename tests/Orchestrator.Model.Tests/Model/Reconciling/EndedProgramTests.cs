using Orchestrator.Model;
using Orchestrator.Model.History;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Tests.Model.Status;
using Xunit;
using static Orchestrator.Tests.Model.Reconciling.ReleaseStory;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>A program that ends with 0 is done if it has no restart policy, no clients, and little work.</summary>
public sealed class EndedProgramTests
{
    [Theory]
    [InlineData("", 20_000, false)]
    [InlineData("", 400_000, true)]
    [InlineData("listens", 20_000, true)]
    [InlineData("route", 20_000, true)]
    [InlineData("policy", 20_000, true)]
    public void Only_an_end_that_is_followed_by_a_restart_is_an_event(string kind, long ranMs, bool restarts)
    {
        var seed = kind == "route" ? Plain("seed").Route("shop.test") : Plain("seed");
        seed.Restart.DelayMs = kind == "policy" ? 1 : 0;
        var story = new ReleaseStory(seed);
        story.Cluster.Listen(story.Cluster.Live("seed")[0], kind == "listens" ? [80] : []);
        var before = story.Cluster.State;

        story.End("seed", ranMs, exitCode: 0);
        story.Cluster.Settle(2000);

        Assert.Equal(restarts, story.Cluster.Live("seed").Count > 0);
        Assert.Equal(restarts, new Timeline(before, story.Cluster.State, 0).Events
            .Any(each => each.Text == "shop/seed.1 ended on a: exit code 0"));
        Assert.Equal(VerdictState.Up, story.Cluster.AwaitVerdict().State);
    }

    [Fact]
    public void A_plan_shows_no_change_for_the_missing_policy()
    {
        var story = new ReleaseStory(Plain("worker"));
        var stored = story.Cluster.State.Stacks["shop"].Spec.WithoutDefaults();
        RecommendedDefaults.Fill(stored, new WrittenKeys(), FormatLevel.Seventh);

        Assert.All(
            StackPlan.Compute(story.Cluster.State, stored), action => Assert.Equal(PlannedVerb.Unchanged, action.Verb));
    }

    [Fact]
    public void The_rollback_of_a_release_does_not_run_an_earlier_seed()
    {
        static ServiceSpec Seed(string digest) => Plain("seed", "once").With(s => s.Container.ImageDigest = digest);
        var story = new ReleaseStory(Plain("web"), Seed("1"));

        story.Apply(Plain("web", "bad"), Seed("2"));

        Assert.Equal(["seed"], story.Failure!.Plan.SkippedJobs);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_worker_whose_release_ends_at_once_runs_its_earlier_version_again(bool listens)
    {
        var story = new ReleaseStory(Plain("worker"));
        story.Cluster.Listen(story.Cluster.Live("worker")[0], listens ? [80] : []);

        story.Apply(Plain("worker", "once"));

        Assert.Equal(("worker=one", 1), (story.Images, story.Cluster.Running("shop/worker")));
    }

    [Theory, InlineData(true, "api=one"), InlineData(false, "api=two")]
    public void Only_a_program_that_has_listened_fails_its_update_by_ending(bool listens, string images)
    {
        static ServiceSpec Api(string image) => Plain("api", image).With(spec => spec.Restart.DelayMs = 1);
        var story = new ReleaseStory(Api("one"));
        story.Cluster.Listen(story.Cluster.Live("api")[0], listens ? [80] : []);
        story.Put(Api("two"));
        story.StepUntil(() => story.Cluster.Live("api").Exists(r => r.IsServing() && r.Spec.Container.Image == "two"));

        story.End("api", 2000, exitCode: 0);

        Assert.Equal(images, story.Images);
    }

    [Theory, InlineData(RestartCondition.OnFailure), InlineData(RestartCondition.Any)]
    public void The_update_of_a_server_that_ends_is_rolled_back(RestartCondition condition)
    {
        ServiceSpec Web(string image) =>
            Plain("web", image).Route("shop.test").With(s => s.Restart.Condition = condition);
        var story = new ReleaseStory(Web("one"));

        story.Apply(Web("once"));

        Assert.Equal(("web=one", "web:1"), (story.Images, story.Routed()));
    }
}
