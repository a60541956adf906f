using Orchestrator.Tests.Model.Standbys;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.PreviewCopies;

public sealed class CopyPlanTests
{
    [Theory]
    [InlineData("node.hostname!=b", "a")]
    [InlineData("node.hostname==d", "d")]
    public void A_copy_stays_beside_its_source_unless_its_service_may_not_run_there(string constraint, string target)
    {
        var story = new CopyStory();
        story.Apply(CopyStory.File().With(file => file.Services[0].Constraints.Add(constraint)));

        var step = Assert.Single(story.Plan.Steps);

        Assert.Equal(("a", target, null), (step.Owner.Id, step.Target.Id, step.Group));
    }

    [Fact]
    public void A_standby_clones_all_volumes_of_its_group_but_only_from_a_fresh_snapshot()
    {
        var standby = new StandbyStory();
        var story = new CopyStory(standby.Cluster);
        story.Apply(Specs.Stack(CopyStory.Name, DataCluster.WithStandby()).WithItsVolumes());
        standby.ReportCopy("b");

        var step = Assert.Single(story.Plan.Steps);

        Assert.Equal((2, "b"), (step.Sources.Count, step.Group!.Standby!.Id));
        Assert.Equal("s", standby.Facts.FindSnapshot(step.Group!, standby.ClusterMs));
        Assert.Null(standby.Facts.FindSnapshot(step.Group!, standby.ClusterMs + 1));
    }

    [Fact]
    public void The_copy_waits_for_a_node_that_is_down()
    {
        var story = new CopyStory();
        story.Apply(CopyStory.File());

        story.Cluster.PowerOff("a");
        Assert.Equal(("volume shop_data is on a, which is down", false), (story.Plan.Obstacle, story.Plan.IsHopeless));
    }

    [Fact]
    public void A_copy_of_files_that_have_moved_meanwhile_does_not_count()
    {
        var story = new CopyStory();
        story.Apply(CopyStory.File());
        var plan = story.Plan;
        Assert.True(plan.IsCurrent(story.Cluster.State));

        story.Cluster.Move("b");

        Assert.False(plan.IsCurrent(story.Cluster.State));
        Assert.Equal("b", Assert.Single(story.Plan.Steps).Owner.Id);
    }
}
