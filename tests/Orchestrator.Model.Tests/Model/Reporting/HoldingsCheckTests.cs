using Orchestrator.Model;
using Orchestrator.Model.Reporting;
using Xunit;

namespace Orchestrator.Tests.Model.Reporting;

/// <summary>Tests how a restored cluster checks the replicas, networks and volumes that a machine reports.</summary>
public sealed class HoldingsCheckTests
{
    private readonly Remarks _remarks = new();

    [Fact]
    public void Impossible_parts_are_left_out()
    {
        var network = new Network { Id = "shop_default", Vni = 5000, Subnet = "10.160.0.0/16" };
        var told = new Holdings
        {
            Replicas = { Replica(_ => { }), Replica(r => r.Slot = 0), Replica(r => r.Spec.Container = null) },
            Networks = { network, new Network(network) { Subnet = "10.0.0.0" }, new Network(network) { Vni = 0 } },
            Volumes = { new StoredVolume { Name = "data" }, new StoredVolume { Name = "../data" } },
        };
        told.Replicas.Add(Replica(r => r.Observed.State = (ReplicaState)7));
        told.Replicas.Add(Replica(r => r.Spec.Reservations = new() { MemoryBytes = -1 }));
        var good = HoldingsCheck.Check(told, _remarks);
        Assert.Equal(told.Replicas[0], Assert.Single(good.Replicas));
        Assert.Equal(network, Assert.Single(good.Networks));
        Assert.Equal("data", Assert.Single(good.Volumes).Name);
        Assert.Equal(7, _remarks.Texts.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_machine_can_claim_a_volume_that_another_one_uses(bool returnsFirst)
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new() { Id = "c1", FormatLevel = FormatLevel.Newest } });
        cluster.AddNode("a");
        cluster.AddNode("b");
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("db").Mount("data")).WithItsVolumes()));
        cluster.Settle();
        var user = cluster.State.ReplicasOf("shop/db").Slot(1).All.Single().NodeId;
        if (!returnsFirst)
            cluster.Cut(user);
        cluster.Restore(cluster.State);
        cluster.Do(Has(user == "a" ? "b" : "a", "moved"));
        cluster.Do(Has(user, ""));
        var copy = Assert.Single(cluster.State.Volumes["shop_data"].Copies, c => c.Users.Count > 0);
        Assert.Equal(user, copy.NodeId);
    }

    private static Operation Has(string node, string arrival) => new()
    {
        AdoptVolumes = new()
        {
            NodeId = node, Volumes = { new StoredVolume { Name = "shop_data", Arrival = arrival } },
        },
    };

    private static FoundReplica Replica(Action<FoundReplica> change)
    {
        var replica = new FoundReplica
        {
            ReplicaId = "r1", ServiceId = "shop/web", Stack = "shop", Service = "web", Slot = 1,
            Spec = Specs.Service("web"), Observed = new() { State = ReplicaState.Running },
        };
        change(replica);
        return replica;
    }
}
