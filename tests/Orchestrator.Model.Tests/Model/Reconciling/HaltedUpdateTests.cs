using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

public sealed class HaltedUpdateTests
{
    [Fact]
    public void A_round_that_moves_the_failing_replica_away_leaves_nothing_to_decide()
    {
        var cluster = new FakeCluster();
        foreach (var node in (string[])["a", "b", "c"])
            cluster.AddNode(node);
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("job", 2))));
        cluster.Settle(2000);
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("job", 2, "bad"))));
        Replica? failing = null;
        for (var i = 0; i < 200 && failing is null; i++)
        {
            cluster.Step();
            failing = cluster.State.Replicas.Values.FirstOrDefault(r => r.Spec.Container.Image == "bad" && r.IsLive() && r.IsPlaced() && r.FailuresInRow > 0 && !r.IsServing());
        }
        Assert.NotNull(failing);
        cluster.End(cluster.State.Replicas.Values.Single(r => r.Spec.Container.Image == "app" && r.State() == ReplicaState.Running), 1);
        cluster.Reconcile();
        Assert.Contains(cluster.State.Replicas.Values, r => r.Spec.Container.Image == "app" && r.IsLive() && !r.IsServing());
        cluster.Drain(failing.NodeId);
        cluster.Reconcile();
    }

    /// <summary>A replica that moves or crashes while the rollout is stopped must keep its version.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rollout_that_is_stopped_spreads_no_further_by_drains_and_crashes(bool byHand)
    {
        var cluster = new FakeCluster();
        foreach (var node in (string[])["a", "b", "c"])
            cluster.AddNode(node);
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 6))));
        cluster.Settle(2000);
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 6, byHand ? "next" : "bad"))));
        if (byHand)
            cluster.Do(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutPause } });
        for (var i = 0; i < 20; i++)
            cluster.Step();
        var begun = New(cluster);
        Assert.InRange(begun, 0, 1);
        cluster.End(cluster.State.Replicas.Values.First(r => r.Spec.Container.Image == "app" && r.State() == ReplicaState.Running), 1);
        cluster.Drain("a");
        for (var i = 0; i < 50; i++)
            cluster.Step();
        Assert.Equal(begun, New(cluster));
        Assert.Equal(6 - begun, cluster.State.Replicas.Values.Count(r => r.Spec.Container.Image == "app" && r.IsServing() && r.NodeId != "a"));
    }

    [Fact]
    public void A_failed_update_is_tried_again_beside_an_old_replica_that_was_never_healthy()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web"))));
        cluster.Settle(2000);
        var old = cluster.State.Replicas.Values.Single();
        cluster.Do(new Operation { SetObserved = new() { ReplicaId = old.Id, NodeId = "a", Observed = new(old.Observed) { Health = Health.Starting } } });
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 1, "gone"))));
        var attempts = new HashSet<string>();
        for (var step = 0; step < 300; step++)
        {
            cluster.Step();
            attempts.UnionWith(cluster.State.Replicas.Values.Where(r => r.Spec.Container.Image == "gone").Select(r => r.Id));
        }
        Assert.InRange(attempts.Count, 4, 20);
    }

    [Fact]
    public void Canaries_that_end_make_no_others()
    {
        var cluster = new FakeCluster();
        foreach (var node in (string[])["a", "b"])
            cluster.AddNode(node);
        var service = Specs.Service("web", 5).With(s => s.Update = new() { Canary = 1, Parallelism = 0, FailureAction = FailureAction.Continue });
        cluster.Do(Specs.Put(Specs.Stack("shop", service)));
        cluster.Settle(2000);
        cluster.Do(Specs.Put(Specs.Stack("shop", service.Clone().With(s => s.Container.Image = "bad"))));
        for (var i = 0; i < 100; i++)
            cluster.Step();
        Assert.Equal(4, cluster.State.Replicas.Values.Count(r => r.Spec.Container.Image == "app" && r.IsServing()));
    }

    /// <summary>The deadline limits the time that replicas need, but not the time in which a canary waits for a
    /// user.</summary>
    [Fact]
    public void A_canary_that_is_moved_after_a_long_wait_for_somebody_is_not_late()
    {
        var cluster = new FakeCluster();
        foreach (var node in (string[])["a", "b"])
            cluster.AddNode(node);
        var service = Specs.Service("web", 3).With(s => s.Update = new() { Canary = 1, ProgressDeadlineMs = 5000 });
        cluster.Do(Specs.Put(Specs.Stack("shop", service)));
        cluster.Settle(2000);
        cluster.Do(Specs.Put(Specs.Stack("shop", service.Clone().With(s => s.Container.Image = "next"))));
        cluster.Settle(2000);
        for (var i = 0; i < 100; i++)
            cluster.Step();
        Assert.Equal(RolloutState.RolloutCanary, cluster.State.Services["shop/web"].Rollout.State);
        cluster.Cut(cluster.State.Replicas.Values.Single(r => r.Spec.Container.Image == "next").NodeId);
        cluster.Step();
        cluster.Settle(2000);
        Assert.Equal(RolloutState.RolloutCanary, cluster.State.Services["shop/web"].Rollout.State);
    }

    private static int New(FakeCluster cluster) =>
        cluster.State.Replicas.Values.Where(r => r.Spec.Container.Image != "app").Select(r => r.Slot).Distinct().Count();
}
