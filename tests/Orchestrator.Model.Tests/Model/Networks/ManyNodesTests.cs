using Orchestrator.Model;
using Orchestrator.Model.Networks;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

/// <summary>Tests clusters with more nodes than a network has address ranges.</summary>
public sealed class ManyNodesTests
{
    private readonly FakeCluster _cluster = new();

    [Fact]
    public void Containers_keep_their_addresses_when_the_241st_node_joins()
    {
        Add(0, 240);
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 3))));
        _cluster.Settle();
        var before = Addresses();
        Add(240, 10);
        _cluster.Settle();
        Assert.Equal(before, Addresses());
        Assert.Equal(Enumerable.Range(16, 250), _cluster.State.Nodes.Values.Select(n => n.Number).Order());
    }

    /// <summary>All 240 ranges belong to earlier nodes at first, and most of these run no container.</summary>
    [Fact]
    public void A_late_node_gets_addresses_where_it_runs_containers()
    {
        Add(0, 240);
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 3))));
        _cluster.Settle();
        Add(240, 60);
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 3), Specs.Service("late", 40).With(s =>
            s.Constraints.AddRange(Enumerable.Range(0, 240).Select(i => $"node.hostname!=n{i}"))))));
        _cluster.Settle();
        Assert.Equal((3, 40), (_cluster.Running("shop/web"), _cluster.Running("shop/late")));
        Check("shop_default");
    }

    [Fact]
    public void A_new_network_gives_addresses_to_240_nodes_with_containers()
    {
        Add(0, 300);
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web").With(s => s.Mode = ServiceMode.Global))));
        _cluster.Settle();
        Assert.Equal(240, _cluster.Running("shop/web"));
        Assert.Contains("has no address left in network shop_default",
            _cluster.State.Replicas.Values.First(r => r.NodeId.Length == 0).Message, StringComparison.Ordinal);
        Check("shop_default");
        _cluster.Do(Specs.Put(Specs.Stack("blog", Specs.Service("web", 300))));
        _cluster.Settle();
        Assert.Equal(300, _cluster.Running("blog/web"));
        Check("blog_default");
    }

    [Fact]
    public void An_agent_of_the_first_release_keeps_the_cluster_at_240_nodes()
    {
        Add(0, 239);
        _cluster.AddNode("old");
        var late = new Operation { PutNode = new() { Id = "late", Hostname = "late", Description = Description() } };
        Assert.Equal(
            "node late: the cluster has 240 nodes, and the agent of old is of an earlier release, which does not "
            + "support more; upgrade that agent first", _cluster.Propose(late).Refusal?.Message);
        _cluster.Do(new Operation { PutNode = new() { Id = "old", Hostname = "old", Description = Description() } },
            late);
        Assert.Equal(
            "node old: the cluster has 240 nodes, and the agent of old is of an earlier release, which does not "
            + "support more; upgrade that agent first",
            _cluster.Propose(new Operation
            {
                PutNode = new() { Id = "old", Hostname = "old", Description = Specs.Node(4, 8192) },
            }).Refusal?.Message);
    }

    private void Add(int first, int count)
    {
        foreach (var name in Enumerable.Range(first, count).Select(i => $"n{i}"))
            _cluster.AddNode(name, takesChanges: true);
    }

    private static NodeDescription Description() => Specs.Node(4, 8192).With(d => d.TakesChanges = true);

    private Dictionary<string, string> Addresses() =>
        _cluster.State.Replicas.Values.ToDictionary(r => r.Id, r => $"{r.Observed.Addresses}");

    private void Check(string networkId)
    {
        var network = _cluster.State.Networks[networkId];
        Assert.Equal(network.Shares.Count, network.Shares.Select(s => s.Number).Distinct().Count());
        Assert.Equal(network.Shares.Count, network.Shares.Select(s => s.NodeNumber).Distinct().Count());
        foreach (var node in _cluster.State.Nodes.Values)
            Assert.InRange(
                NetworkRoom.UsedOn(_cluster.State.ReplicasOn(node.Id), network), 0,
                NetworkRoom.AddressesOf(network, node.Number));
    }
}
