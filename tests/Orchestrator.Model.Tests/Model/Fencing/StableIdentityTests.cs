using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Fencing;

public sealed class StableIdentityTests
{
    [Fact]
    public void A_slot_has_a_host_name_and_volumes_of_its_own()
    {
        var spec = Database().With(s => s.Container.Mounts.Add(new MountSpec { Type = MountType.Volume, Source = "shared", Target = "/shared", External = true }));
        var own = StableIdentity.SpecOf(spec, 2);
        Assert.Equal("db-2", own.Container.Hostname);
        Assert.Equal(["data.2", "shared"], own.Container.Mounts.Select(m => m.Source));
        Assert.Equal("data", spec.Container.Mounts[0].Source);
        Assert.Equal("mine", StableIdentity.SpecOf(spec.Clone().With(s => s.Container.Hostname = "mine"), 2).Container.Hostname);
        Assert.Same(spec, StableIdentity.SpecOf(spec.With(s => s.StableIdentity = false), 2));
    }

    /// <summary>On a node without contact, a replica must get the stop signal before it is killed, and be dead before
    /// the leader replaces it.</summary>
    [Theory]
    [InlineData(0, 0)]
    [InlineData(10_000, 1)]
    [InlineData(StableIdentity.FenceAfterMsMax, 600_000)]
    public void A_replica_is_dead_before_its_successor_may_start(long fenceAfterMs, long graceMs)
    {
        var spec = Database().With(s => (s.FenceAfterMs, s.Container.StopGracePeriodMs) = (fenceAfterMs, graceMs));
        Assert.InRange(StableIdentity.FenceAfterMs(spec), StableIdentity.FenceAfterMsMin, StableIdentity.LeaseMs(spec) - 1);
        // The clocks of two machines may drift apart by 200 ppm, and the time must also suffice for a late kill.
        Assert.True(StableIdentity.LeaseMs(spec) * 1.0002 + 2000 < StableIdentity.GoneAfterMs(spec));
    }

    [Fact]
    public void What_runs_has_a_name_before_it_is_healthy()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        cluster.Do(Specs.Put(Specs.Stack("shop", Database().With(s => s.Container.Mounts.Clear()))));
        cluster.Settle();
        var replica = cluster.State.ReplicasOf("shop/db").Slot(2).Newest!;
        var observed = replica.Observed.Clone();
        observed.Addresses["shop_default"] = "10.0.0.2";
        observed.Health = Health.Starting;
        cluster.Do(new Operation { SetObserved = new() { ReplicaId = replica.Id, NodeId = "a", Observed = observed } });
        var network = Assert.Single(EndpointView.Compute(cluster.State)[0].Networks);
        Assert.Equal("10.0.0.2", Assert.Single(network.Slots, s => s.Slot == 2).Address);
        Assert.DoesNotContain(network.Backends, b => b.Slot == 2);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("global", "needs mode replicated")]
    [InlineData("start-first", "start-first")]
    [InlineData("name", "which the service db-1 has")]
    [InlineData("fence", "it must be 10 s to 24 hours")]
    public void What_cannot_be_stable_is_refused(string what, string expected)
    {
        var db = Database().With(s =>
        {
            s.Mode = what == "global" ? ServiceMode.Global : ServiceMode.Replicated;
            s.Update = what == "start-first" ? new RolloutPolicy { Order = RolloutOrder.StartFirst } : null;
            s.FenceAfterMs = what == "fence" ? 500 : 0;
        });
        var stack = Specs.Stack("shop", what == "name" ? [db, Specs.Service("db-1")] : [db]).With(s => s.Volumes.Add(new VolumeSpec { Name = "data" }));
        var errors = StackValidation.Validate(stack, ClusterState.Empty);
        if (expected.Length == 0)
            Assert.Empty(errors);
        else
            Assert.Contains(expected, Assert.Single(errors), StringComparison.Ordinal);
    }

    private static ServiceSpec Database() => Specs.Service("db", 2).With(s =>
    {
        s.StableIdentity = true;
        s.Container.Mounts.Add(new MountSpec { Type = MountType.Volume, Source = "data", Target = "/data" });
    });
}
