using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

/// <summary>An owner that has restarted gets its replicas only if it still has all that it had sent.</summary>
public sealed class OwnerComparisonTests
{
    private readonly StandbyStory _story = new StandbyStory(60_000);

    public OwnerComparisonTests()
    {
        _story.ReportFiles("old:9", run: "old");
        _story.ReportCopy("b", "old:9");
    }

    private FakeCluster Cluster => _story.Cluster;

    private DataObstacleKind? Obstacle => Cluster.WhyNotStart("a")?.Kind;

    [Theory]
    [InlineData("old:9", null)]
    [InlineData("old:10,now:11", null)]
    [InlineData("old:8", DataObstacleKind.Behind)]
    [InlineData("old:8,now:500", DataObstacleKind.Behind)]
    [InlineData("", DataObstacleKind.Behind)]
    public void The_replica_starts_after_the_comparison_if_nothing_is_missing(string position, DataObstacleKind? kind)
    {
        _story.Reboot("a");
        Assert.Equal((DataObstacleKind.Uncompared, ""), (Obstacle, Cluster.Place()));

        _story.ReportFiles(position);
        _story.Pass(60_000);

        Assert.Equal((kind, kind is null ? "a" : ""), (Obstacle, Cluster.Place()));
    }

    [Theory]
    [InlineData("old:9", "a")]
    [InlineData("old:8", "")]
    public void The_state_remembers_the_position_of_a_standby_that_is_down(string position, string place)
    {
        _story.Lose("b");
        _story.Reboot("a");
        _story.ReportFiles(position);

        Assert.Equal(place, Cluster.Place());
    }

    [Fact]
    public void A_silent_standby_delays_the_start_only_briefly_and_its_late_report_still_stops_the_replica()
    {
        _story.Reports.Remove("b");
        _story.Reboot("a");
        _story.ReportFiles("old:9");
        Assert.Equal("", Cluster.Place());
        _story.Pass(21_000);
        Assert.Equal("a", Cluster.Place());

        _story.ReportCopy("b", "old:12");

        Assert.Equal((DataObstacleKind.Behind, 0), (Obstacle, Cluster.Running("shop/db")));
    }

    [Fact]
    public void A_report_of_the_standby_that_overtakes_that_of_the_owner_raises_no_doubt()
    {
        _story.ReportCopy("b", "old:12");
        Assert.Equal((null, 1), (Obstacle, Cluster.Running("shop/db")));

        _story.ReportFiles("old:9", run: "old", own => own.IsBehind = true);
        Assert.Equal(DataObstacleKind.Behind, Obstacle);
    }

    [Fact]
    public void One_missing_volume_puts_the_whole_group_in_doubt()
    {
        _story.Reboot("a");
        _story.ReportFiles("old:9", change: own => LoseIf(own, own.Name == DataCluster.Log));

        Assert.Equal(DataObstacleKind.Behind, Obstacle);
    }

    // The disk may be one from the node's time as the standby. The node then promotes an old copy once more.
    [Fact]
    public void An_owner_that_has_not_got_its_files_yet_is_not_compared_yet()
    {
        _story.Reboot("a");

        _story.Report("a", own => own.AssignedRevision = _story.Group.Record.AssignedRevision);

        Assert.Equal((DataObstacleKind.Uncompared, ""), (Obstacle, Cluster.Place()));
    }

    [Fact]
    public void An_agent_of_an_earlier_release_gets_its_replica_without_a_position()
    {
        _story.Reboot("a");

        _story.Report("a", own => own.HasFiles = true);

        Assert.Equal("a", Cluster.Place());
    }

    [Fact]
    public void The_standby_of_an_owner_that_is_behind_is_neither_exchanged_nor_removed_nor_promoted()
    {
        RollBack();
        Cluster.Drain("b");
        _story.Pass(0);
        Assert.Equal("b", _story.Group.Record.NodeId);
        Assert.Contains(
            "`orc volume failover shop_data`", NodeRemoval.Obstacle(Cluster.State, Cluster.State.Nodes["b"]));

        Cluster.Drain("b", Availability.Active);
        _story.ReportCopy("b", "old:9");
        _story.Lose("a");

        Assert.Equal("a", _story.Group.OwnerId);
        Assert.Contains("older than the copy on b", StandbyPlan.FailoverObstacle(_story.Group, _story.Facts));
    }

    [Fact]
    public void The_doubt_outlasts_the_removal_of_the_key()
    {
        RollBack();
        Cluster.Apply(Specs.Service("db").Mount("data").Mount("log"));
        _story.Pass(0);

        Assert.Equal((DataObstacleKind.Behind, ""), (Obstacle, Cluster.Place()));
        Assert.Empty(_story.OrdersOf("b").Spare);
    }

    [Fact]
    public void A_choice_of_the_older_files_holds_although_the_reports_are_still_the_old_ones()
    {
        RollBack();
        KeepOwner();

        Assert.Equal((null, "a"), (Obstacle, Cluster.Place()));
        Assert.Null(_story.Facts.CopyOn("b", _story.Group));
    }

    [Fact]
    public void Missing_files_are_still_noticed_after_a_choice()
    {
        RollBack();
        KeepOwner();
        _story.ReportFiles("old:3,now:4");
        _story.ReportCopy("b", "now:4");

        _story.Reboot("a");
        _story.ReportFiles("", run: "", own => LoseIf(own, true));

        Assert.Equal(DataObstacleKind.Behind, Obstacle);
    }

    [Theory]
    [InlineData("old:9", "c")]
    [InlineData("old:12", "a")]
    public void A_handover_waits_for_the_standby_that_has_missed_the_comparison(string position, string owner)
    {
        _story.Lose("b");
        _story.Reboot("a");
        _story.ReportFiles("old:9");
        Cluster.Drain("a");
        _story.Pass(0);
        _story.ReportCopy("c", "old:9");
        Assert.EndsWith("or run `orc node rm b`", StandbyPlan.HandoverObstacle(_story.Group, _story.Facts));
        Assert.Equal("a", Cluster.Place());

        _story.Reboot("b");
        _story.ReportCopy("b", position);
        _story.ReportCopy("c", "old:9");

        Assert.Equal(owner, _story.Group.OwnerId);
    }

    [Fact]
    public void A_machine_that_joins_anew_is_compared_too()
    {
        _story.Reports.Remove("a");
        Cluster.PowerOff("a");
        Cluster.Do(NodeRemoval.Operations(Cluster.State, Cluster.State.Nodes["a"], force: true));
        Cluster.Join("new");
        Cluster.Register("new", "its agent");
        Cluster.Do(_story.Group.Volumes.Select(volume => new Operation
        {
            InheritVolume = new InheritVolume { Name = volume.Name, FromNodeId = "a", NodeId = "new" },
        }));

        _story.ReportFiles("old:3");

        Assert.Equal((DataObstacleKind.Behind, ""), (Cluster.WhyNotStart("new")?.Kind, Cluster.Place()));
    }

    private static void LoseIf(PooledVolume own, bool isLost) =>
        (own.HasFiles, own.Problem) = (!isLost, isLost ? "the data is missing" : "");

    private void RollBack()
    {
        _story.Reboot("a");
        _story.ReportFiles("old:3", change: own => own.IsBehind = true);
        Assert.Equal(DataObstacleKind.Behind, Obstacle);
    }

    private void KeepOwner()
    {
        Cluster.Do(Cluster.Keep("a"), Cluster.Keep("a", DataCluster.Log));
        _story.Pass(0);
    }
}
