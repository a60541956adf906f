using Grpc.Core;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

/// <summary>The replica of a silent owner is given up only when no standby can keep it running.</summary>
public sealed class LeaseRecallsTests
{
    private readonly StandbyStory _story = new StandbyStory(60_000, extends: true);

    public LeaseRecallsTests() => _story.ReportCopy("b");

    private FakeCluster Cluster => _story.Cluster;

    [Fact]
    public void The_failover_waits_for_the_answer_to_the_recall()
    {
        Assert.True(_story.OrdersOf("a").Owned[0].ExtendsLease && _story.OrdersOf("b").Followed[0].ExtendsLease);
        Assert.Empty(_story.OrdersOf("b").Recalls);

        _story.Lose("a");
        Assert.Equal("a", Cluster.Place());
        Assert.Equal(StableIdentity.GoneAfterMs(Cluster.Live("db")[0].Spec), _story.OrdersOf("b").Recalls[0].WaitMs);

        Answer("b");
        Assert.Equal("b", Cluster.Place());
    }

    [Theory]
    [InlineData("an earlier silence")]
    [InlineData("a shorter wait")]
    [InlineData("another volume")]
    public void An_answer_to_another_recall_does_not_count(string other)
    {
        _story.Lose("a");

        Answer("b", answer =>
        {
            answer.NodeRevision -= other == "an earlier silence" ? 1UL : 0;
            answer.WaitMs -= other == "a shorter wait" ? 1 : 0;
            answer.Volume = other == "another volume" ? DataCluster.Log : answer.Volume;
        });

        Assert.Equal("a", Cluster.Place());
    }

    [Fact]
    public void The_writes_during_an_extension_count_as_loss()
    {
        _story.Lose("a");
        _story.Pass(100_000);

        Answer("b", answer => answer.ExtendedMs = _story.ClusterMs - 35_000);

        Assert.Equal("", Cluster.Place());
        Assert.Contains("of writes would be lost", StandbyPlan.FailoverObstacle(_story.Group, _story.Facts));
    }

    [Fact]
    public void An_answer_holds_only_until_the_owner_is_back()
    {
        _story.Report("b", _ => { });
        _story.Lose("a");
        Answer("b");
        Assert.Equal("", Cluster.Place());
        _story.Reboot("a");
        _story.ReportFiles("");

        _story.Lose("a");

        Assert.Equal("a", Cluster.Place());
    }

    [Fact]
    public void A_silent_extender_keeps_the_replica_until_a_user_says_that_it_is_off()
    {
        _story.Lose("b");
        _story.Lose("a");
        Assert.Equal("b", LeaseExtensions.SilentExtender(Cluster.State, Cluster.Live("db")[0]));

        Cluster.Do(NodeRemoval.Operations(Cluster.State, Cluster.State.Nodes["b"], force: true));
        _story.Pass(40_000);

        Assert.Equal("", Cluster.Place());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_former_standby_must_answer_unless_the_owner_has_shown_that_it_knows_the_new_one(bool knows)
    {
        _story.ReportFiles("");
        Cluster.Drain("b");
        _story.Pass(0);
        if (knows)
            _story.ReportFiles("");
        _story.ReportCopy("c");
        _story.Lose("a");

        Answer("c");
        Assert.Equal(knows ? "c" : "a", Cluster.Place());
        Answer("b");
        Assert.Equal("c", Cluster.Place());
    }

    [Fact]
    public void A_former_standby_cannot_be_removed_while_the_owner_is_lost()
    {
        _story.ReportFiles("");
        Cluster.Drain("b");
        _story.Pass(0);
        Assert.Equal("c", _story.Group.Record.NodeId);
        Assert.Null(NodeRemoval.Obstacle(Cluster.State, Cluster.State.Nodes["b"]));

        _story.Lose("a");

        Assert.Contains("bring back a", NodeRemoval.Obstacle(Cluster.State, Cluster.State.Nodes["b"]));
    }

    [Fact]
    public void A_standby_extends_leases_as_soon_as_both_agents_can()
    {
        var story = new StandbyStory();
        foreach (var (node, extends) in ((string, bool)[])[("b", false), ("a", true)])
        {
            story.Cluster.Register(node, extends: true);
            story.Pass(0);
            Assert.Equal(extends, story.OrdersOf("b").Followed[0].ExtendsLease);
        }
    }

    [Fact]
    public void Restored_servers_promote_no_standby_until_a_user_says_that_the_missing_owner_is_off()
    {
        var backup = Cluster.State;
        Cluster.RestoreAlone(backup);
        foreach (var node in (string[])["b", "c", "d"])
            Cluster.ReturnFrom(backup, node);
        _story.Lose("a");
        foreach (var node in (string[])["c", "d", "b"])
        {
            _story.Reports.TryAdd(node, new StandbyReport());
            Answer(node);
        }

        Assert.Equal(["a"], Cluster.Holders());
        var refusal = Assert.Throws<RpcException>(() => VolumeFailover.FindCopy(_story.Group, _story.Facts));
        Assert.Contains("`orc node rm --force a`", refusal.Status.Detail);
        Cluster.Do(NodeRemoval.Operations(Cluster.State, Cluster.State.Nodes["a"], force: true));
        Cluster.Settle();
        Assert.Equal("b", VolumeFailover.FindCopy(_story.Group, _story.Facts).Item1.Id);
    }

    private void Answer(string node, Action<LeaseRecall>? change = null)
    {
        var answers = _story.OrdersOf(node).Recalls.ToList();
        answers.ForEach(answer => change?.Invoke(answer));
        _story.Reports[node].Recalled.Add(answers);
        _story.Pass(0);
    }
}
