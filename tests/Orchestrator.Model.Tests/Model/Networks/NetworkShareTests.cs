using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

/// <summary>Tests which node gets which addresses in networks smaller than a /16.</summary>
public sealed class NetworkShareTests
{
    /// <summary>After random changes, each address has at most one owner, each node keeps its gateway, and each placed
    /// container gets an address.</summary>
    [Fact]
    public void Shares_belong_to_one_node_each_and_are_enough() => Gen.Select(
        Gen.Int[22, 26], Gen.Select(Gen.Int[0, 4], Gen.Int[0, 60]).Array[1, 12]).Seeded().Sample((length, steps) =>
        {
            var cluster = new FakeCluster();
            cluster.AddNode("n0", 1000);
            cluster.Do(Specs.Put(On($"172.28.0.0/{length}", 0)));
            var gateways = new Dictionary<int, int>();
            foreach (var (what, number) in steps)
            {
                if (what == 0 && cluster.State.Nodes.Count < 6)
                    cluster.AddNode($"n{cluster.State.Nodes.Count}", 1000);
                else
                    cluster.Do(Specs.Scale("shop/web", number));
                cluster.Settle();
                Check(cluster.State, gateways);
            }
        }, iter: 50);

    [Fact]
    public void A_network_that_is_too_small_for_the_nodes_is_refused()
    {
        var cluster = new FakeCluster();
        for (var i = 0; i < 7; i++)
            cluster.AddNode($"n{i}");
        Assert.Equal("network shop_default: subnet 172.28.0.0/26 has room for 6 nodes, and the cluster has 7; choose a larger one",
            cluster.Propose(Specs.Put(On("172.28.0.0/26", 1))).Refusal?.Message);
        cluster.Do(Specs.Put(On("172.28.0.0/25", 1)));
    }

    [Fact]
    public void A_node_that_came_too_late_gets_a_share_when_another_leaves()
    {
        var cluster = new FakeCluster();
        for (var i = 0; i < 6; i++)
            cluster.AddNode($"n{i}");
        cluster.Do(Specs.Put(On("172.28.0.0/26", 1)));
        cluster.AddNode("late");
        Assert.Equal(0, NetworkRoom.AddressesOf(cluster.State.Networks["shop_default"],
            cluster.State.Nodes["late"].Number));
        cluster.Cut("n5");
        cluster.Do(new Operation { RemoveNode = new() { NodeId = "n5" } });
        Assert.Equal(7, NetworkRoom.AddressesOf(cluster.State.Networks["shop_default"],
            cluster.State.Nodes["late"].Number));
    }

    /// <summary>If a network has no free address, the replica that waits for one must name the network.</summary>
    [Fact]
    public void Row11_a_replica_that_finds_no_address_says_which_network_is_full()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a", 1000);
        cluster.Do(Specs.Put(On("172.28.0.0/26", 50)));
        cluster.Settle();
        Assert.Equal(47, cluster.Running("shop/web"));
        var waiting = cluster.State.ReplicasOf("shop/web").All.Where(r => r.NodeId.Length == 0).ToList();
        Assert.Equal(["no address: network shop_default is full on a (47 of 47)"], waiting.Select(r => r.Message).Distinct());
        cluster.Do(Specs.Scale("shop/web", 47));
        cluster.Settle();
        Assert.Equal(47, cluster.Running("shop/web"));
    }

    [Fact]
    public void Row11_a_node_of_a_large_network_is_full_after_253_containers()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a", 1000);
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 255))), Specs.Put(Specs.Stack("blog", Specs.Service("web", 3))));
        cluster.Settle();
        Assert.Equal((253, 3), (cluster.Running("shop/web"), cluster.Running("blog/web")));
        cluster.AddNode("b", 1000);
        cluster.Settle();
        Assert.Equal(255, cluster.Running("shop/web"));
    }

    [Fact]
    public void Row11_a_service_that_finds_no_virtual_ip_is_refused_with_the_reason()
    {
        var cluster = new FakeCluster();
        var refusal = cluster.Propose(Specs.Put(On("172.28.0.0/26", 0, Enumerable.Range(0, 13).Select(i => Specs.Service($"s{i:00}"))))).Refusal;
        Assert.Equal("service shop/web: network shop_default has no virtual IP left: 172.28.0.0/26 has 13 and each service takes one; use another network, or a larger subnet",
            refusal?.Message);
    }

    private static StackSpec On(string subnet, int replicas, params IEnumerable<ServiceSpec> more) =>
        Specs.Stack("shop", more.Prepend(Specs.Service("web", replicas))).With(s => s.Networks[0].Subnet = subnet);

    private static void Check(ClusterState state, Dictionary<int, int> gateways)
    {
        var network = state.Networks["shop_default"];
        var subnet = Subnet.Of(network);
        Assert.Equal(network.Shares.Count, network.Shares.Select(s => s.Number).Distinct().Count());
        Assert.All(network.Shares, s => Assert.InRange(s.Number, subnet.FirstShare, subnet.FirstShare + subnet.ShareCount - 1));
        foreach (var node in state.Nodes.Values.Where(n => network.Shares.Any(s => s.NodeNumber == n.Number)))
        {
            var first = network.Shares.First(s => s.NodeNumber == node.Number).Number;
            Assert.Equal(first, gateways.GetValueOrDefault(node.Number, first));
            gateways[node.Number] = first;
            Assert.InRange(NetworkRoom.UsedOn(state.ReplicasOn(node.Id), network), 0,
                NetworkRoom.AddressesOf(network, node.Number));
        }
        var waiting = state.ReplicasOf("shop/web").All.Count(r => r.IsLive() && r.NodeId.Length == 0);
        var free = subnet.ShareCount - network.Shares.Count;
        Assert.True(waiting == 0 || free == 0, $"{waiting} wait, and {free} shares are free");
    }
}
