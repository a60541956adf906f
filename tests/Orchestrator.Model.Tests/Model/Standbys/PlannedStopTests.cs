using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

/// <summary>A stop in order loses no write.</summary>
public sealed class PlannedStopTests
{
    private readonly StandbyStory _story = new StandbyStory(60_000);

    public PlannedStopTests() => _story.ReportCopy("b");

    [Theory]
    [InlineData(PlannedStop.StopAgent)]
    [InlineData(PlannedStop.StopMachine)]
    public void The_service_waits_for_an_owner_that_has_the_last_writes(PlannedStop stop)
    {
        Announce("a", stop);
        _story.Lose("a");

        Assert.Equal("a", _story.Group.OwnerId);
        Assert.Contains("stopped in order", StandbyPlan.FailoverObstacle(_story.Group, _story.Facts));
    }

    [Fact]
    public void A_shutdown_hands_the_volumes_over_and_the_stop_of_an_agent_does_not()
    {
        Announce("a", PlannedStop.StopAgent);
        _story.ReportCopy("b");
        Assert.Equal(1, _story.Cluster.Running("shop/db"));

        Announce("a", PlannedStop.StopMachine);
        _story.ReportCopy("b");
        _story.ReportCopy("b");

        Assert.Equal("b", _story.Cluster.Place());
    }

    [Fact]
    public void Nothing_is_handed_to_a_standby_that_shuts_down_too()
    {
        Announce("b", PlannedStop.StopMachine);
        Announce("a", PlannedStop.StopMachine);
        _story.ReportCopy("b");

        Assert.Equal("b is being stopped", StandbyPlan.HandoverObstacle(_story.Group, _story.Facts));
    }

    [Fact]
    public void The_failover_is_automatic_again_when_the_last_changes_are_sent()
    {
        Announce("a", PlannedStop.StopMachine);
        Announce("a", PlannedStop.StopNone);
        _story.Lose("a");

        Assert.Equal("b", _story.Cluster.Place());
    }

    [Fact]
    public void The_next_agent_ends_the_stop_and_a_late_message_of_the_former_one_is_ignored()
    {
        Announce("a", PlannedStop.StopAgent);
        _story.Cluster.Register("a", "next");
        Announce("a", PlannedStop.StopAgent);

        Assert.Equal(PlannedStop.StopNone, _story.Group.Owner!.PlannedStop);
    }

    private void Announce(string node, PlannedStop stop) => _story.Cluster.Do(
        new Operation { AnnounceStop = new AnnounceStop { NodeId = node, Process = "first", Stop = stop } });
}
