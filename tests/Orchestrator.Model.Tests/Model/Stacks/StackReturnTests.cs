using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Tests.Model.Status;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class StackReturnTests
{
    [Fact]
    public void The_target_is_the_newest_apply_that_was_up()
    {
        var story = new UpdateStory(Web("one"));
        story.Apply(Web("two"));
        story.Apply(Web("bad"));
        story.Apply(Web("two").With(web => web.Constraints.Add("node.labels.disk==ssd")));
        story.Apply(Web("stuck"));

        Assert.Equal(2, EarlierApplies.FindLastUp(story.Cluster.State, story.Applies)?.Number);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void The_history_marks_failed_applies_and_rollbacks(bool goesBack)
    {
        var story = new UpdateStory(Web("one"));
        story.Apply(Web("bad"));
        if (goesBack)
            story.Revert(1);

        var marks = EarlierApplies.Describe(story.Cluster.State, story.Applies).Select(a => (a.Failed, a.Rollback));

        Assert.Equal([(false, false), (true, false), .. goesBack ? [(false, true)] : marks.Take(0)], marks);
    }

    [Fact]
    public void Neither_a_rollback_nor_its_reversal_changes_a_scaled_number()
    {
        var story = new UpdateStory(Web("one"));
        story.Cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });
        story.Apply(Web("two"));
        story.Cluster.Do(Specs.Scale("shop/web", 3));

        story.Revert(1);
        var changes = EarlierApplies.Describe(story.Applies).Last().Changes;
        story.Revert(story.Applies[^2].Number);

        Assert.Contains("image", Assert.Single(changes), StringComparison.Ordinal);
        Assert.Equal(("two", 3), (story.Web.Spec.Container.Image, story.Web.Spec.Replicas));
    }

    [Theory, InlineData("stuck", 1), InlineData("one", null)]
    public void An_apply_that_was_never_up_is_a_target_only_while_the_stack_is_down(string present, int? target)
    {
        var story = new UpdateStory(Web("bad"));
        story.Apply(Web(present));

        Assert.Equal(target, (int?)EarlierApplies.FindWhileDown(story.Cluster.State, story.Applies)?.Number);
    }

    [Fact]
    public void A_service_that_was_broken_all_along_spoils_no_apply()
    {
        var story = new UpdateStory(Web("one"), Specs.Service("side", image: "stuck"));
        story.Apply(Web("bad"), Specs.Service("side", image: "stuck"));

        Assert.Equal(1, EarlierApplies.FindLastUp(story.Cluster.State, story.Applies)?.Number);
    }

    [Theory, InlineData(false, 1), InlineData(true, 0)]
    public void A_route_keeps_a_later_password_with_its_secret(bool opens, int secrets)
    {
        var story = new UpdateStory(Web("one").Route("shop.test"));
        var users = new RouteSecret { Name = "users", Version = "v1" };
        var guarded = Web("two").Route("shop.test");
        guarded.Http[0].Options = new RouteOptions { BasicAuth = new BasicAuth { Users = users } };
        var put = story.Put(Specs.Stack("shop", guarded));
        put.PutStack.Spec.Secrets.Add(new SecretSpec { Name = "users", Version = "v1" });
        put.PutStack.Secrets.Add(new Secret { Stack = "shop", Name = "users", Version = "v1" });
        story.Cluster.Do(put);

        story.Revert(new WayBack(story.Cluster.State, story.Applies[0]) { OpensRoutes = opens }.Plan());

        Assert.Equal(("one", opens), (story.Web.Spec.Container.Image, story.Web.Spec.Http[0].Options is null));
        Assert.Equal(secrets, story.Cluster.State.Stacks["shop"].Spec.Secrets.Count);
    }

    [Fact]
    public void The_cluster_neither_runs_the_earlier_job_nor_downgrades_the_database()
    {
        var story = FailRelease(_ => { });
        var plan = new WayBack(story.Cluster.State, story.Applies[0]) { Failed = ["web"] }.Plan();
        story.Cluster.Applied += state => Assert.DoesNotContain(state.ReplicasOf("shop/job").All, r => r.IsLive());

        story.Revert(plan);

        Assert.Equal(VerdictState.Up, story.Cluster.AwaitVerdict().State);
        Assert.Equal(("one", "2", "1"), (story.Web.Spec.Container.Image, story.DigestOf("db"), story.DigestOf("job")));
        Assert.Equal((true, 2), (plan.IsPartial, plan.Notes.Count));
    }

    [Fact]
    public void The_keys_of_the_file_allow_both()
    {
        var story = FailRelease(spec =>
        {
            spec.Update = spec.Name == "db" ? new RolloutPolicy { FailureAction = FailureAction.Rollback } : null;
            spec.Rollback = new RolloutPolicy { RunsAgain = true };
        });

        story.Revert(new WayBack(story.Cluster.State, story.Applies[0]) { Failed = ["web"] }.Plan());

        var run = story.Cluster.State.ReplicasOf("shop/job").Slot(1).Newest!;
        Assert.Equal(("1", "1"), (story.DigestOf("db"), run.Spec.Container.ImageDigest));
    }

    [Fact]
    public void A_database_that_has_never_served_goes_back()
    {
        var story = new UpdateStory(Specs.Service("db", image: "one").Mount("data"));
        story.Apply(Specs.Service("db", image: "bad").Mount("data"));

        var plan = new WayBack(story.Cluster.State, story.Applies[0]) { Failed = ["db"] }.Plan();

        Assert.Equal("one", plan.Spec.Services[0].Container.Image);
    }

    internal static ServiceSpec[] Release(string digest, string image)
    {
        var job = Specs.Service("job", image: "once");
        (job.Job, job.Restart) = (new JobSpec(), new RestartPolicy { Condition = RestartCondition.None });
        var web = Web(image);
        web.DependsOn.Add(
            new Dependency { Service = "job", Condition = DependencyCondition.ServiceCompletedSuccessfully });
        var db = Specs.Service("db").Mount("data");
        job.Container.ImageDigest = db.Container.ImageDigest = digest;
        return [db, job, web];
    }

    private static UpdateStory FailRelease(Action<ServiceSpec> edit)
    {
        var story = new UpdateStory(Release("1", "one"));
        story.Apply([.. Release("2", "bad").Select(spec => spec.With(edit))]);
        return story;
    }

    private static ServiceSpec Web(string image) => Specs.Service("web", image: image);
}
