using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

/// <summary>Tests addresses that users choose for services with `ipv4_address`, although they are in the ranges of
/// nodes.</summary>
public sealed class ChosenAddressTests
{
    private readonly FakeCluster _cluster = new();

    public ChosenAddressTests() => _cluster.AddNode("a");

    [Theory]
    [InlineData("172.28.1.9", "is not in its subnet 172.28.0.0/24")]
    [InlineData("172.28.0.0", "is the network address of 172.28.0.0/24")]
    [InlineData("172.28.0.1", "is the gateway of 172.28.0.0/24")]
    [InlineData("172.28.0.255", "is the broadcast address of 172.28.0.0/24")]
    [InlineData("172.28.0.64", "is that of node a")]
    [InlineData("172.28.0.65", "is that of a container of service shop/web")]
    [InlineData("172.28.0.2", "is that of service shop/web")]
    public void An_address_that_is_not_free_is_refused_with_its_holder(string address, string reason)
    {
        _cluster.Do(Specs.Put(On("shop", "172.28.0.0/24")));
        _cluster.Settle();
        Assert.Equal(
            $"service blog/web: address {address} in network shop_lan {reason}; choose another one",
            _cluster.Propose(Specs.Put(Beside(address))).Refusal?.Message);
    }

    /// <summary>The network is created together with the service, so no node may get the range with the chosen
    /// address.</summary>
    [Theory]
    [InlineData("172.28.0.64")]
    [InlineData("172.28.0.250")]
    public void No_node_has_the_address_itself(string address)
    {
        _cluster.Do(Specs.Put(On("shop", "172.28.0.0/24", address)));
        _cluster.AddNode("b");
        _cluster.Settle();
        var (network, subnet) = (_cluster.State.Networks["shop_lan"], new Subnet());
        Assert.True(Subnet.TryParse(network.Subnet, out subnet));
        Assert.Equal(address, _cluster.State.Services["shop/web"].VirtualIps["shop_lan"]);
        Assert.DoesNotContain(network.Shares, s => s.Number == subnet.ShareOf(address));
        Assert.Equal(2, network.Shares.Count);
    }

    [Fact]
    public void No_service_takes_the_address_that_a_later_one_has_chosen()
    {
        var stack = On("shop", "172.28.0.0/24", "172.28.0.2");
        stack.Services.Insert(0, Web("", "").With(spec => spec.Name = "api"));

        _cluster.Do(Specs.Put(stack));

        var addresses = _cluster.State.Services.Values.Select(service => service.VirtualIps["shop_lan"]);
        Assert.Equal(["172.28.0.3", "172.28.0.2"], addresses);
    }

    [Fact]
    public void In_a_large_network_each_node_keeps_two_addresses()
    {
        Assert.Equal(
            "service shop/web: address 10.7.99.1 in network shop_lan is kept for a node; choose another one",
            _cluster.Propose(Specs.Put(On("shop", "10.7.0.0/16", "10.7.99.1"))).Refusal?.Message);
        _cluster.Do(Specs.Put(On("shop", "10.7.0.0/16", "10.7.99.2")));
    }

    private static StackSpec On(string stack, string subnet, string address = "") => new()
    {
        Name = stack,
        Networks = { new NetworkSpec { Name = "lan", Subnet = subnet } },
        Services = { Web("", address) },
    };

    private static StackSpec Beside(string address) => new()
    {
        Name = "blog",
        Networks = { new NetworkSpec { Name = "lan", Id = "shop_lan", External = true } },
        Services = { Web("shop_lan", address) },
    };

    private static ServiceSpec Web(string id, string address) => Specs.Service("web").With(
        s => s.Networks.Add(new NetworkAttachment { Network = "lan", NetworkId = id, Address = address }));
}
