using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Standbys;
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
}
