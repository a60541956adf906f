using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Planning;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model.Reconciling;
using Xunit;

namespace Orchestrator.Tests.Model.Placement;

public sealed class PreemptionTests
{
    /// <summary>Only replicas with a clearly lower priority are stopped, and their services keep the required minimum.
    /// Stopped replicas must not stop others in return, so that preemption ends.</summary>
    [Fact]
    [AfterGate]
    public void Only_clearly_lower_ones_are_stopped_within_their_budgets_and_it_ends() =>
        Gen.Select(Gen.Int[1, 8].Array[1, 5], Gen.Select(Gen.Int[0, 4], Gen.Int[0, 3], Gen.Int[-3, 5], Gen.Bool,
            Gen.Int[0, 2]).Array[1, 6]).Seeded().Sample((nodes, services) =>
            {
                var cluster = new FakeCluster();
                foreach (var (i, cpus) in nodes.Index())
                    cluster.AddNode($"node{i}", cpus);
                var evictions = 0;
                cluster.Applied += new Laws().Check;
                foreach (var (i, (replicas, cpus, priority, preempts, available)) in services.Index())
                {
                    var spec = Specs.Service("s", replicas).Reserve(cpus, 0);
                    (spec.Priority, spec.Preempts, spec.MinAvailable) = (priority * 7, preempts, available);
                    cluster.Do(Specs.Put(Specs.Stack($"stack{i}", spec)));
                    for (var step = 0; step < 60; step++)
                        evictions += Evictions(cluster);
                }
                Assert.InRange(evictions, 0, services.Sum(s => s.Item1) * services.Length);
                cluster.Settle(2000);
                CheckNobodyWaitsWithoutNeed(cluster.State);
            }, iter: 300);

    [Fact]
    public void The_plan_and_the_review_say_who_would_be_stopped()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a", cpus: 1);
        cluster.AddNode("b", cpus: 1);
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("batch", 2).Reserve(1, 0))));
        cluster.Settle(2000);
        var api = Specs.Stack("pay", Specs.Service("api").Reserve(1, 0).With(s => (s.Priority, s.Preempts) = (50, true)));
        Assert.Equal(
            ["1 would wait: waits for room on a, where replicas with a lower priority stop",
                "would stop shop/batch.1 on a"],
            PlacementPreview.Of(cluster.State, api)["api"]);
        cluster.Do(Specs.Put(api));
        cluster.Settle(2000);
        Assert.Equal(
            ["stopped for pay/api.1, whose priority 50 is above 0", "no node fits: 2 nodes lack 1 cpus to reserve"],
            cluster.State.ReplicasOf("shop/batch").Slot(1).All.Select(r => r.Message));
        Assert.Equal(["", "lacks 1 cpus to reserve; would stop shop/batch.2"], PlacementReview.Of(cluster.State,
            cluster.State.ReplicasOf("pay/api").Slot(1).Newest!).Select(n => n.Refusal));
    }

    /// <summary>A moved replica and an updated one need the same room. The first one to get it must keep it. Otherwise
    /// a third replica would be stopped for nothing.</summary>
    [Fact]
    public void Room_that_is_made_for_one_replica_is_not_given_to_another()
    {
        var cluster = new FakeCluster();
        foreach (var node in new[] { "a", "b", "c", "d" })
            cluster.AddNode(node, cpus: 1);
        var web = Specs.Service("web", 3).Reserve(1, 0).With(s => (s.Priority, s.Preempts, s.Update) = (50, true, new() { Order = RolloutOrder.StartFirst }));
        cluster.Do(Specs.Put(Specs.Stack("shop", web, Specs.Service("batch").Reserve(1, 0))));
        cluster.Settle(2000);
        cluster.Do(Specs.Put(Specs.Stack("shop", web.Clone().With(s => s.Container.Image = "next"), Specs.Service("batch").Reserve(1, 0))));
        cluster.Drain(cluster.State.ReplicasOf("shop/web").Slot(3).Newest!.NodeId);
        cluster.Reconcile();
        Assert.Equal(3, cluster.Running("shop/web"));
        Assert.Single(cluster.State.ReplicasOf("shop/web").All, r => r.WhyWaiting() == ReplicaReason.RoomIsMade);
        Assert.DoesNotContain(cluster.State.ReplicasOf("shop/web").All, r => r.IsServing() && r.Desired == DesiredState.DesiredShutdown);
    }

    private static int Evictions(FakeCluster cluster)
    {
        var before = cluster.State;
        cluster.Step();
        var evicted = cluster.State.Replicas.Values.Where(r => r.WhyWaiting() == ReplicaReason.Preempted
            && before.Replicas.GetValueOrDefault(r.Id)?.Message != r.Message).ToList();
        foreach (var replica in evicted)
        {
            var spec = before.Services[replica.ServiceId].Spec;
            var serving = cluster.State.ReplicasOf(replica.ServiceId).All.Count(r => r.IsServing() && r.Desired == DesiredState.DesiredRunning);
            Assert.True(!before.Replicas[replica.Id].IsServing() || serving >= spec.MinAvailable, $"{replica.ServiceId} has {serving} left of {spec.MinAvailable}");
            Assert.Contains(before.Services.Values, s => s.Spec.Preempts && s.Spec.Priority - Preemption.Margin >= spec.Priority);
        }
        return evicted.Count;
    }

    /// <summary>No replica that may preempt others waits if the stop of a single replica with a lower priority would
    /// make room.</summary>
    private static void CheckNobodyWaitsWithoutNeed(ClusterState state)
    {
        foreach (var waiting in state.Replicas.Values.Where(r => r.IsLive() && !r.IsPlaced() && state.Services[r.ServiceId].Spec.Preempts))
        {
            var spec = state.Services[waiting.ServiceId].Spec;
            Assert.DoesNotContain(state.Replicas.Values, r => r.IsServing() && state.Services[r.ServiceId].Spec is { MinAvailable: 0 } lower
                && lower.Priority <= spec.Priority - Preemption.Margin
                && state.Nodes[r.NodeId].Description.NanoCpus - state.ReplicasOn(r.NodeId).ReservedNanoCpus + r.Spec.Reservations.NanoCpus >= spec.Reservations.NanoCpus);
        }
    }
}
