using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Stacks;
using Orchestrator.Tests.Model.Stacks;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

public sealed class ReturnRiskTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void Only_a_person_takes_the_database_back_and_nobody_runs_the_job(bool isPerson)
    {
        var story = new UpdateStory(StackReturnTests.Release("1", "one"));
        story.Apply(StackReturnTests.Release("2", "bad"));
        var plan = new WayBack(story.Cluster.State, story.Applies[0]) { Failed = isPerson ? null : ["web"] }.Plan();
        var put = story.Put(plan.Spec);
        put.PutStack.MergeFrom(new PutStack { Reverts = true, SkippedJobs = { plan.SkippedJobs } });

        var change = new Change { NowMs = story.Cluster.NowMs, Operations = { put } };
        var findings = ChangeFindings.Of(story.Cluster.State, change, ChangeFacts.None);

        Assert.Equal(["job"], plan.SkippedJobs);
        Assert.Equal(isPerson ? ["db"] : [], findings.Select(finding => finding.Subject));
        Assert.All(findings, finding => Assert.Equal(FindingWeight.Note, finding.Weight));
    }

    [Fact]
    public void The_undo_of_a_job_does_not_run_its_earlier_version()
    {
        var story = new UpdateStory(StackReturnTests.Release("1", "one"));
        story.Apply(StackReturnTests.Release("2", "two"));
        var undo = new SteerRollout { ServiceId = "shop/job", Verb = RolloutVerb.RolloutUndo, SkipsJob = true };

        story.Cluster.Do(new Operation { SteerRollout = undo });
        story.Cluster.Settle(2000);

        Assert.Equal("1", story.DigestOf("job"));
        Assert.Equal("2", story.Cluster.State.ReplicasOf("shop/job").Slot(1).Newest!.Spec.Container.ImageDigest);
    }

    [Fact]
    public void The_failure_action_of_a_job_does_not_run_its_earlier_version()
    {
        static ServiceSpec Job(string image) => new ServiceSpec(Specs.Service("web", image: image))
        {
            Job = new JobSpec(), Restart = new RestartPolicy { Condition = RestartCondition.None },
            Update = new RolloutPolicy { FailureAction = FailureAction.Rollback },
        };
        var story = new UpdateStory(Job("once"));

        story.Apply(Job("bad"));

        Assert.Equal((1, true), (story.Web.Version, story.Web.Rollout.Skipped));
        Assert.Equal("bad", story.Cluster.State.ReplicasOf("shop/web").Slot(1).Newest!.Spec.Container.Image);
    }

    [Fact]
    public void A_failed_update_keeps_an_image_that_has_served_on_the_data()
    {
        var story = new UpdateStory(UpdateStory.Followed("web").Mount("data").With(web => web.Replicas = 2));
        story.Cluster.Do(story.Update("b"));
        bool IsUpdated(Replica replica) => replica.Spec.Container.ImageDigest == "b" && replica.IsServing();
        for (var steps = 0; steps < 100 && story.Cluster.Live("web").Count(IsUpdated) < 2; steps++)
            story.Cluster.Step();

        story.Cluster.End(story.Cluster.Live("web").Last(IsUpdated), 1);
        story.Cluster.Step();

        Assert.Contains("not rolled back: version 2 has served on its data", story.Web.Rollout.Message);
    }
}
