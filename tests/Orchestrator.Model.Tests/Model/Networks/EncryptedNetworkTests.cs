using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

/// <summary>Tests networks with encrypted packets between nodes, which need WireGuard in the nodes' kernels.</summary>
public sealed class EncryptedNetworkTests
{
    private readonly FakeCluster _cluster = new();

    public EncryptedNetworkTests() => AddNode("plain", "");

    [Fact]
    public void Replicas_go_where_they_can_be_encrypted_and_wait_with_the_reason_elsewhere()
    {
        _cluster.Do(Specs.Put(Stack(encrypted: true)));
        _cluster.Reconcile();
        Assert.Equal(
            ["no node fits: 1 node lacks WireGuard in its kernel, by which network shop_default is encrypted"],
                _cluster.State.ReplicasOf("shop/web").All.Select(r => r.Message).Distinct());
        AddNode("able", "key");
        _cluster.Settle();
        Assert.Equal(["able"], _cluster.State.ReplicasOf("shop/web").All.Where(r => r.IsLive()).Select(r => r.NodeId).Distinct());
    }

    [Fact]
    public void A_network_becomes_encrypted_only_when_that_cuts_nobody_off()
    {
        _cluster.Do(Specs.Put(Stack(encrypted: false)));
        Assert.Equal(
            "network shop_default: it cannot become encrypted, as containers on node plain would be cut off: its kernel has no WireGuard; "
                + "give the network another name, or remove that node", _cluster.Propose(Specs.Put(Stack(encrypted: true))).Refusal?.Message);
        AddNode("plain", "key");
        _cluster.Do(Specs.Put(Stack(encrypted: true)));
        Assert.True(_cluster.State.Networks["shop_default"].Encrypted);
    }

    private static StackSpec Stack(bool encrypted)
    {
        var stack = Specs.Stack("shop", Specs.Service("web", 2));
        stack.Networks[0].Encrypted = encrypted;
        return stack;
    }

    private void AddNode(string name, string key)
    {
        _cluster.AddNode(name);
        _cluster.Do(new Operation
        {
            PutNode = new()
            {
                Id = name, Hostname = name, Description = Specs.Node(4, 8192).With(d =>
        {
            d.WireguardKey = key;
            d.OwnAddresses.Add("10.0.0.1");
        })
            }
        });
    }
}
