using Orchestrator.Model;
using Orchestrator.Model.Services;
using Xunit;

namespace Orchestrator.Tests.Model.Fencing;

/// <summary>A node that returns keeps each replica whose successor does not serve yet.</summary>
public sealed class ReturningReplicaTests
{
    private readonly FakeCluster _cluster = new();

    public ReturningReplicaTests() => _cluster.AddNode("a");

    [Theory]
    [InlineData(ServiceMode.Replicated)]
    [InlineData(ServiceMode.Global)]
    public void Replicas_that_can_run_nowhere_else_stay_through_several_cuts(ServiceMode mode)
    {
        _cluster.Apply(Specs.Service("web", replicas: 2).Mount("data").With(s => s.Mode = mode));
        var before = Ids();

        for (var cut = 0; cut < 3; cut++)
            CutAndReturn(_cluster.Settle);

        Assert.Equal(before, Ids());
        Assert.Equal(before.Count, _cluster.Running("shop/web"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_successor_wins_only_if_it_has_started(bool hasStarted)
    {
        _cluster.Apply(Specs.Service("web"));
        _cluster.AddNode("b");

        CutAndReturn(hasStarted ? _cluster.Settle : _ => _cluster.Reconcile());

        Assert.Equal(hasStarted ? "b" : "a", _cluster.Live("web").Single().NodeId);
        Assert.Equal(1, _cluster.Containers());
    }

    [Fact]
    public void A_returned_replica_is_judged_by_its_restart_policy()
    {
        _cluster.Apply(Specs.Service("web").With(s => s.Restart = new() { Condition = RestartCondition.None }));
        _cluster.AddNode("b");
        CutAndReturn(_ => _cluster.Reconcile());

        _cluster.End(_cluster.Live("web").Single(), exitCode: 0);
        _cluster.Settle();

        Assert.Empty(_cluster.Live("web"));
    }

    [Fact]
    public void A_replica_that_ended_with_its_machine_is_replaced_whatever_its_policy()
    {
        _cluster.Apply(Specs.Service("web").With(s => s.Restart = new() { Condition = RestartCondition.None }));
        var before = Ids();

        CutAndReturn(_ =>
        {
            _cluster.PowerOff("a");
            _cluster.Settle();
        });

        Assert.NotEqual(before, Ids());
        Assert.Equal(1, _cluster.Running("shop/web"));
    }

    [Fact]
    public void A_replica_does_not_return_after_its_data_was_given_up()
    {
        _cluster.Apply(Specs.Service("web").Mount("data"));
        var before = Ids();

        CutAndReturn(_ =>
        {
            _cluster.Settle();
            _cluster.Do(new Operation
            {
                ForgetVolume = new() { Name = "shop_data", NodeId = "a", Force = true, LeavesFiles = true },
            });
        });

        Assert.NotEqual(before.Single(), Assert.Single(Ids()));
    }

    [Fact]
    public void Nothing_returns_while_a_server_of_an_earlier_release_may_apply_the_log()
    {
        _cluster.Do(new Operation { PutCluster = new() { Id = "old", FormatLevel = FormatLevel.Second } });
        _cluster.Apply(Specs.Service("web"));
        var before = Ids();

        CutAndReturn(_cluster.Settle);

        Assert.NotEqual(before.Single(), Assert.Single(Ids()));
        Assert.Equal(1, _cluster.Running("shop/web"));
    }

    [Fact]
    public void A_successor_that_is_not_ready_gives_way()
    {
        _cluster.Apply(Specs.Service("web"));
        _cluster.AddNode("b");

        CutAndReturn(_ =>
        {
            _cluster.Settle();
            _cluster.SetReady(_cluster.Live("web").Single(), ready: false);
        });

        Assert.Equal("a", _cluster.Live("web").Single().NodeId);
    }

    [Fact]
    public void A_replica_for_a_node_that_has_just_gone_starts_elsewhere_before_that_is_down()
    {
        var cluster = new FakeCluster { HasShippedTimes = true };
        Array.ForEach(["a", "b", "c"], node => cluster.AddNode(node));
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web"))));
        cluster.Reconcile();

        cluster.Cut(cluster.Live("web").Single().NodeId);
        for (var untilMs = cluster.NowMs + 10_000; cluster.NowMs < untilMs;)
            cluster.Step();

        Assert.Contains(cluster.Live("web"), replica => replica.IsServing());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_scale_down_is_refused_until_the_remaining_slot_serves(bool returns)
    {
        var cluster = new FakeCluster { HasShippedTimes = true };
        Array.ForEach(["a", "b", "c"], node => cluster.AddNode(node));
        cluster.Apply(Specs.Service("web", replicas: 2));
        cluster.Settle(2000);
        var lost = cluster.Live("web").Single(replica => replica.Slot == 1).NodeId;
        cluster.Cut(lost);
        cluster.Step();

        string? Obstacle(int replicas) =>
            ScaleObstacles.Find(cluster.State, cluster.State.Services["shop/web"], replicas)?.Describe();
        Assert.Contains($"web.1 has lost its node {lost}", Obstacle(1), StringComparison.Ordinal);
        Assert.Null(Obstacle(0));
        for (var step = 0; step < (returns ? 20 : 400); step++)
        {
            if (Obstacle(1) is null)
                cluster.Do(Specs.Scale("shop/web", 1));
            cluster.Step();
            Assert.Contains(cluster.Live("web"), replica => replica.NodeId != lost && replica.IsServing());
        }
        cluster.Return(returns ? [lost] : []);
        cluster.Settle(patienceMs: 5000);

        Assert.Null(Obstacle(1));
        cluster.Do(Specs.Scale("shop/web", 1));
        cluster.Settle();
        Assert.Equal(1, cluster.Live("web").Single().Slot);
    }

    private List<string> Ids() => _cluster.Live("web").ConvertAll(r => r.Id);

    private void CutAndReturn(Action<long> meanwhile)
    {
        _cluster.Cut("a");
        meanwhile(0);
        _cluster.Return("a");
        _cluster.Settle();
    }
}
