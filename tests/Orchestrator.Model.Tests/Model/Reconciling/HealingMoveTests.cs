using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>The moves of replicas while a node is silent, and after it is back.</summary>
public sealed class HealingMoveTests
{
    private readonly FakeCluster _cluster = new() { HasShippedTimes = true };

    public HealingMoveTests()
    {
        _cluster.Do(new Operation { PutCluster = new() { Id = "c", FormatLevel = FormatLevel.Newest } });
        _cluster.AddNode("a");
    }

    [Fact]
    public void A_service_without_another_ready_replica_gets_one_successor_at_once()
    {
        _cluster.Apply(Specs.Service("web", 2));
        _cluster.AddNode("b");

        _cluster.Cut("a");
        _cluster.Settle();

        Assert.True(_cluster.State.Nodes["a"].IsSilent());
        Assert.Equal(["a", "a", "b"], Places());
        Assert.True(_cluster.Live("web").Single(replica => replica.NodeId == "b").IsServing());
    }

    [Fact]
    public void The_replicas_of_a_lost_node_run_elsewhere_within_eight_seconds()
    {
        _cluster.AddNode("b");
        _cluster.Apply(Specs.Service("web", 4));

        _cluster.PowerOff("a");
        RunFor(8000 - SilenceLimits.Default.SilentMs);

        Assert.True(_cluster.State.Nodes["a"].IsSilent());
        Assert.Equal(4, _cluster.Live("web").Count(replica => replica.NodeId == "b" && replica.IsServing()));
        Lose("a");
        Assert.Equal(["b", "b", "b", "b"], Places());
    }

    [Theory, InlineData(1000), InlineData(2500), InlineData(12_000)]
    public void A_dropout_stops_nothing_and_its_spares_go_again(long silentMs)
    {
        _cluster.AddNode("b");
        _cluster.Apply(Specs.Service("web", 4));
        var before = _cluster.Live("web").Select(replica => replica.Id).Order().ToList();

        for (var dropout = 0; dropout < 2; dropout++)
        {
            _cluster.Cut("a");
            RunFor(silentMs);
            Assert.Equal(silentMs > 2000 ? 6 : 4, Places().Count);
            _cluster.Return("a");
            RunFor(5000);
            Assert.Equal(before, _cluster.Live("web").Select(replica => replica.Id).Order());
        }
    }

    [Fact]
    public void A_spare_stays_if_the_node_is_back_without_its_containers()
    {
        _cluster.AddNode("b");
        _cluster.Apply(Specs.Service("web", 2));
        var old = _cluster.Live("web").Single(replica => replica.NodeId == "a");
        _cluster.Cut("a");
        RunFor(5000);
        var spare = _cluster.Live("web").Single(replica => replica.Slot == old.Slot && replica.Id != old.Id);

        _cluster.Return("a");
        RunFor(1000);
        _cluster.End(_cluster.State.Replicas[old.Id], 255);
        RunFor(5000);

        Assert.Equal(spare.Id, _cluster.Live("web").Single(replica => replica.Slot == old.Slot).Id);
    }

    [Fact]
    public void The_old_replica_stays_if_its_node_is_back_before_the_successor_serves()
    {
        _cluster.Apply(Specs.Service("web"));
        var old = _cluster.Live("web").Single().Id;
        _cluster.AddNode("b");
        _cluster.Cut("a");
        _cluster.Step();
        Assert.Equal(["a", "b"], Places());

        _cluster.Return("a");
        _cluster.Settle(patienceMs: 120_000);

        Assert.Equal(old, _cluster.Live("web").Single().Id);
    }

    [Fact]
    public void The_old_replica_stays_while_a_partition_hides_its_successor()
    {
        string[] hidden = ["b", "c", "d"];
        _cluster.Apply(Specs.Service("web").With(web => web.Update = new RolloutPolicy { MonitorMs = 10_000 }));
        var old = _cluster.Live("web").Single().Id;
        Array.ForEach(hidden, node => _cluster.AddNode(node));
        _cluster.Drain("a");
        _cluster.Settle();
        var successor = _cluster.Live("web").Single(replica => replica.Id != old);

        _cluster.Cut(hidden);
        _cluster.Step();
        _cluster.Skip(20_000);
        _cluster.Step();

        Assert.Equal(NodeStatus.NodeDown, _cluster.State.Nodes[successor.NodeId].Status);
        Assert.True(_cluster.State.Replicas[successor.Id].IsServing());
        Assert.Equal(DesiredState.DesiredRunning, _cluster.State.Replicas[old].Desired);

        _cluster.Return(hidden);
        _cluster.Settle(patienceMs: 60_000);
        Assert.Equal(successor.Id, _cluster.Live("web").Single().Id);
    }

    [Theory]
    [InlineData("a volume")]
    [InlineData("a stable identity")]
    [InlineData("no restarts")]
    public void A_service_that_may_not_run_twice_waits(string kind)
    {
        var web = Specs.Service("web");
        web.StableIdentity = kind == "a stable identity";
        web.Restart = kind == "no restarts" ? new RestartPolicy { Condition = RestartCondition.None } : null;
        if (kind == "a volume")
            web.Container.UnnamedVolumes.Add("/data");
        _cluster.Apply(web);
        _cluster.AddNode("b");

        _cluster.Cut("a");
        _cluster.Settle();

        Assert.Equal(DesiredState.DesiredRunning, _cluster.Live("web").Single().Desired);
    }

    [Fact]
    public void Crowded_replicas_spread_out_one_at_a_time_when_the_node_is_steady()
    {
        _cluster.AddNode("b");
        _cluster.Apply(Specs.Service("web", 4));
        Lose("a");
        Assert.Equal(["b", "b", "b", "b"], Places());
        _cluster.Applied += _ =>
        {
            var live = _cluster.Live("web");
            Assert.InRange(live.Count, 4, 5);
            Assert.InRange(live.Count(r => r.IsServing() && r.Desired == DesiredState.DesiredRunning), 4, 5);
        };

        _cluster.Return("a");
        _cluster.Settle(patienceMs: 30_000);
        Assert.Equal(["b", "b", "b", "b"], Places());
        _cluster.Settle(patienceMs: 60_000);

        Assert.Equal(["a", "a", "b", "b"], Places());
        Assert.Null(_cluster.State.Nodes["a"].Absence);
    }

    [Fact]
    public void Replicas_that_were_together_before_the_failure_stay()
    {
        _cluster.Apply(Specs.Service("web", 2));
        _cluster.AddNode("b");
        _cluster.Skip(10_000);
        Lose("b");

        _cluster.Return("b");
        _cluster.Settle(patienceMs: 60_000);

        Assert.Equal(["a", "a"], Places());
        Assert.Null(_cluster.State.Nodes["b"].Absence);
    }

    private void RunFor(long ms)
    {
        for (var endMs = _cluster.NowMs + ms; _cluster.NowMs < endMs;)
            _cluster.Step();
    }

    private void Lose(string node)
    {
        _cluster.PowerOff(node);
        _cluster.Skip(20_000);
        _cluster.Settle();
    }

    private List<string> Places() => [.. _cluster.Live("web").Select(replica => replica.NodeId).Order()];
}
