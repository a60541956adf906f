using Orchestrator.Model;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Services;

/// <summary>A way back from a release must really end that release.</summary>
public sealed class WayBackTests
{
    [Fact]
    public void The_rollback_of_a_stack_needs_no_promotion()
    {
        var story = new UpdateStory(Web("one", new RolloutPolicy { Canary = 1 }));
        story.Apply(Web("two"));

        story.Revert(1);

        Assert.Equal(["one", "one"], ImagesOf(story));
    }

    [Fact]
    public void The_rollback_to_a_canary_does_not_promote_it()
    {
        var story = new UpdateStory(Web("one"));
        story.Apply(Web("two", new RolloutPolicy { Canary = 1 }));
        story.Apply(Web("three", new RolloutPolicy { Canary = 1 }));

        story.Revert(2);

        Assert.Equal(["one", "two"], ImagesOf(story).Order());
    }

    [Fact]
    public void An_undo_after_a_restart_asks_for_the_version()
    {
        var story = new UpdateStory(Web("one"));
        story.Apply(Web("two"));
        var restart = new SteerRollout { ServiceId = story.Web.Id, Verb = RolloutVerb.RolloutRestart };
        story.Cluster.Do(new Operation { SteerRollout = restart });
        story.Cluster.Settle(2000);

        Assert.Contains("version 3 is a restart of 2", story.Undo()?.Message);
    }

    [Fact]
    public void A_crash_after_a_rollback_does_not_bring_the_failed_version_back()
    {
        var policy = new RolloutPolicy { Order = RolloutOrder.StartFirst, FailureAction = FailureAction.Rollback };
        var story = new UpdateStory(Web("one", policy));
        story.Apply(Web("bad", policy));

        story.Cluster.Live("web").ForEach(replica => story.Cluster.End(replica, 1));
        story.Cluster.Step();

        Assert.Equal(["one", "one"], ImagesOf(story));
    }

    [Fact]
    public void A_run_that_has_not_begun_ends_with_the_image_of_its_job()
    {
        static ServiceSpec Job(string image) => new ServiceSpec(Specs.Service("web", image: image))
        {
            Job = new() { Cron = new() { Schedule = "* * * * *" } }, Constraints = { "node.labels.disk==ssd" },
            Restart = new RestartPolicy { Condition = RestartCondition.None },
        };
        var story = new UpdateStory(Job("two"));

        story.Apply(Job("one"));

        Assert.Equal(RunState.RunStopped, story["web@1"].Run.State);
    }

    [Fact]
    public void The_earlier_migration_does_not_let_a_new_release_start()
    {
        static ServiceSpec[] Release(string migration, string image) =>
        [
            new ServiceSpec(Specs.Service("migrate", image: migration))
            {
                Restart = new RestartPolicy { Condition = RestartCondition.None },
                Update = new RolloutPolicy { FailureAction = FailureAction.Rollback },
            },
            Web(image).With(web => web.DependsOn.Add(
                new Dependency { Service = "migrate", Condition = DependencyCondition.ServiceCompletedSuccessfully })),
        ];
        var story = new UpdateStory(Release("once", "one"));

        story.Apply(Release("bad", "two"));

        Assert.True(story["migrate"].IsRollback());
        Assert.Equal(["one", "one"], ImagesOf(story));
    }

    [Fact]
    public void Replicas_that_are_added_after_a_failed_update_get_the_good_version()
    {
        var story = new UpdateStory(Web("one"));
        story.Apply(Web("bad"));

        story.Cluster.Do(new Operation { ScaleService = new ScaleService { ServiceId = story.Web.Id, Replicas = 4 } });
        story.Cluster.Step();

        Assert.Equal(3, ImagesOf(story).Count(image => image == "one"));
    }

    [Fact]
    public void A_failing_run_gives_way_to_the_correction_of_its_job()
    {
        static ServiceSpec Job(string image) => new ServiceSpec(Specs.Service("web", image: image))
        {
            Job = new() { Cron = new() { Schedule = "* * * * *" } },
            Restart = new RestartPolicy { Condition = RestartCondition.OnFailure, DelayMs = 600_000 },
        };
        var story = new UpdateStory(Job("bad"));
        story.Cluster.Settle(2000);

        story.Apply(Job("one"));

        Assert.Equal(RunState.RunStopped, story["web@1"].Run.State);
    }

    [Fact]
    public void The_history_of_an_update_lacks_what_was_undone_before_it()
    {
        var story = new UpdateStory(Web("one"), UpdateStory.Followed("db"));
        story.Apply(Web("two"), UpdateStory.Followed("db"));
        story.Undo();
        story.Cluster.Settle(2000);

        story.Finish("b", "db");

        var listed = story.Cluster.State.Histories["shop"].Applies[^1].Spec.Services.ToDictionary(spec => spec.Name);
        Assert.Equal(("one", "b"), (listed["web"].Container.Image, listed["db"].Container.ImageDigest));
    }

    private static ServiceSpec Web(string image, RolloutPolicy? policy = null) =>
        Specs.Service("web", 2, image).With(spec => spec.Update = policy);

    private static IEnumerable<string> ImagesOf(UpdateStory story) =>
        story.Cluster.Live("web").Select(replica => replica.Spec.Container.Image);
}
