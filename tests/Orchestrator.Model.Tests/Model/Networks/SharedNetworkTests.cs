using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

/// <summary>Tests networks that several stacks use.</summary>
public sealed class SharedNetworkTests
{
    private readonly FakeCluster _cluster = new();

    public SharedNetworkTests() => _cluster.AddNode("a");

    [Fact]
    public void An_external_network_has_to_be_there_and_stays_while_somebody_is_on_it()
    {
        Refused("network net: external: true, but the cluster has no network proxy; make it with orc network create proxy, or leave external out", Specs.Put(On("shop", "proxy")));
        _cluster.Do(Make("proxy"));
        _cluster.Do(Specs.Put(On("shop", "proxy")), Specs.Put(On("blog", "proxy")));
        Assert.Equal(["proxy"], _cluster.State.Networks.Keys);
        Assert.Equal(["10.160.0.2", "10.160.0.3"], _cluster.State.Services.Values.Select(s => s.VirtualIps["proxy"]).Order());
        Refused("network proxy: blog/web, shop/web are on it; take them off or remove them first", Remove("proxy"));
        _cluster.Do(new Operation { RemoveStack = new() { Name = "blog" } });
        _cluster.Settle();
        Refused("network proxy: shop/web is on it; take it off or remove it first", Remove("proxy"));
        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        _cluster.Settle();
        Assert.Equal(["proxy"], _cluster.State.Networks.Keys);
        _cluster.Do(Remove("proxy"));
        Assert.Empty(_cluster.State.Networks);
    }

    [Fact]
    public void Another_stacks_network_outlives_that_stack_while_it_is_used()
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("db"))));
        _cluster.Do(Specs.Put(On("blog", "shop_default")));
        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        _cluster.Settle();
        Assert.Equal("shop", _cluster.State.Networks["shop_default"].Stack);
        Refused("network shop_default: it belongs to stack shop, and is removed only together with it",
            Remove("shop_default"));
        _cluster.Do(new Operation { RemoveStack = new() { Name = "blog" } });
        _cluster.Settle();
        Assert.Empty(_cluster.State.Networks);
    }

    [Fact]
    public void A_network_with_a_name_of_its_own_is_its_stacks_and_others_find_it()
    {
        var shop = Specs.Stack("shop", Specs.Service("web"));
        (shop.Networks[0].Id, shop.Services[0].Networks[0].NetworkId) = ("front", "front");
        _cluster.Do(Specs.Put(shop), Specs.Put(On("blog", "front")));
        Assert.Equal(("shop", "default"), (_cluster.State.Networks["front"].Stack, _cluster.State.Networks["front"].Name));
        var other = shop.Clone();
        other.Name = "other";
        Refused("network default of stack other: its id front is that of network default of stack shop; rename one of them, or write external: true to use that one", Specs.Put(other));
    }

    [Fact]
    public void A_service_may_choose_its_address()
    {
        _cluster.Do(Make("lan", "172.28.0.0/24"));
        _cluster.Do(Specs.Put(On("shop", "lan", "172.28.0.10")));
        Assert.Equal("172.28.0.10", _cluster.State.Services["shop/web"].VirtualIps["lan"]);
        Refused("service blog/web: address 172.28.0.10 in network lan is that of service shop/web; choose another one", Specs.Put(On("blog", "lan", "172.28.0.10")));
        var before = _cluster.State.Services["shop/web"].SpecRevision;
        _cluster.Do(Specs.Put(On("shop", "lan", "172.28.0.11")));
        Assert.Equal(("172.28.0.11", before), (_cluster.State.Services["shop/web"].VirtualIps["lan"], _cluster.State.Services["shop/web"].SpecRevision));
    }

    [Fact]
    public void Subnets_do_not_overlap_each_other_or_the_nodes()
    {
        _cluster.Do(new Operation { PutNode = new() { Id = "b", Hostname = "b", Description = Specs.Node(1, 1024).With(d => (d.Address, d.DataAddress) = ("10.160.3.4", "10.161.3.4")) } });
        _cluster.Do(Make("one"));
        Assert.Equal("10.162.0.0/16", _cluster.State.Networks["one"].Subnet);
        Refused("network two: subnet 10.162.7.0/24 overlaps 10.162.0.0/16 of network one; choose another one, or none", Make("two", "10.162.7.0/24"));
        Refused("network two: subnet 10.161.0.0/20 holds an address of node b; choose another one, or none", Make("two", "10.161.0.0/20"));
        Refused("network two: subnet is '10.0.0.0/8'; it must be an IPv4 subnet from /16 to /26, such as 10.50.0.0/16 or 172.28.0.0/24", Make("two", "10.0.0.0/8"));
        Refused("network: 'host' cannot be a network's name, as `orc run --network host` means something else; choose another", Make("host"));
    }

    [Fact]
    public void When_the_large_subnets_are_used_up_smaller_ones_are_given_out()
    {
        _cluster.Do(Enumerable.Range(0, 96).Select(i => Make($"n{i}")));
        _cluster.Do(Make("next"));
        Assert.Equal(("10.255.0.0/16", "10.132.0.0/20"), (_cluster.State.Networks["n95"].Subnet, _cluster.State.Networks["next"].Subnet));
        _cluster.Do(Enumerable.Range(97, 447).Select(i => Make($"n{i}")));
        Assert.Equal(("10.159.240.0/20", 544), (_cluster.State.Networks["n543"].Subnet, _cluster.State.Networks.Values.Select(n => n.Subnet).Distinct().Count()));
        Refused("network last: no free subnet is left in 10.132.0.0 to 10.255.255.255; remove a network, or write a subnet of its own", Make("last"));
    }

    /// <summary>If a stack is removed and applied again at once, its replicas must run on its network again.</summary>
    [Fact]
    public void Row26_a_stack_removed_and_applied_again_at_once_runs_on_its_network()
    {
        var stack = Specs.Stack("shop", Specs.Service("web", 3));
        _cluster.Do(Specs.Put(stack));
        _cluster.Settle();
        var before = _cluster.State.Networks["shop_default"];
        // Applies the stack again after each step of its removal, until nothing of it was left.
        for (var steps = 0; steps < 12; steps++)
        {
            _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
            for (var i = 0; i < steps; i++)
                _cluster.Step();
            _cluster.Do(Specs.Put(stack));
            _cluster.Settle();
            var network = _cluster.State.Networks["shop_default"];
            Assert.Equal((before.Subnet, before.Vni, 3), (network.Subnet, network.Vni, _cluster.Running("shop/web")));
        }
    }

    private void Refused(string message, Operation operation) => Assert.Equal(message, _cluster.Propose(operation).Refusal?.Message);

    private static Operation Make(string name, string subnet = "") => new() { CreateNetwork = new() { Name = name, Subnet = subnet } };

    private static Operation Remove(string name) => new() { RemoveNetwork = new() { Name = name } };

    private static StackSpec On(string stack, string network, string address = "") => new()
    {
        Name = stack,
        Networks = { new NetworkSpec { Name = "net", Id = network, External = true } },
        Services = { Specs.Service("web").With(s => s.Networks.Add(new NetworkAttachment { Network = "net", NetworkId = network, Address = address })) },
    };
}
