using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

public sealed class SilentStandbyTests
{
    [Theory]
    [InlineData(5000, "b")]
    [InlineData(120_000, "c")]
    public void A_silent_standby_is_replaced_only_after_two_minutes(long silentMs, string standby)
    {
        var story = new StandbyStory();
        story.ReportCopy("b");
        // The state is changed in place, because the nodes of this cluster are down as soon as they are cut off.
        story.Cluster.State.Nodes["b"].SilentSinceMs = story.Cluster.NowMs;
        var facts = new StandbyFacts(story.Reports, story.ClusterMs, _ => new Silence(true, silentMs));

        Assert.True(story.Group.Standby.IsSilent());
        Assert.Equal(standby, StandbyPlaces.Choose(story.Group, facts));
    }

    [Fact]
    public void A_failover_takes_the_newer_copy_of_a_former_standby()
    {
        var story = new StandbyStory(maxLossMs: 60_000);
        story.ReportCopy("b");
        story.Pass(100_000);
        story.ReportCopy("c");

        story.Lose("a");

        Assert.Equal("c", story.Group.OwnerId);
    }

    [Theory, InlineData(60_000, Outcome.Waiting), InlineData(0, Outcome.Failed)]
    public void An_apply_waits_for_a_failover_that_needs_no_person(long maxLossMs, Outcome outcome)
    {
        var story = new StandbyStory(maxLossMs);
        story.Lose("a");
        var waited = new WaitSoFar(TimeSpan.FromSeconds(40), new Dictionary<string, int>());
        var state = story.Cluster.State;

        var progress = ServiceProgress.Of(ServiceCounts.OfStack(state, "shop"), waited, new AppliedChange(0));

        Assert.Equal(outcome, progress.Single().Outcome);
    }
}
