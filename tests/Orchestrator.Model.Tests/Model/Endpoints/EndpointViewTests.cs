using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Model.Endpoints;

public sealed class EndpointViewTests
{
    private readonly FakeCluster _cluster = new();

    public EndpointViewTests()
    {
        _cluster.AddNode("a");
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 2).With(s =>
        {
            s.Ports.AddRange([new PortSpec { Target = 80, Published = 8080 }, new PortSpec { Target = 81 }]);
            s.Networks.Add(new NetworkAttachment { Network = "default", Aliases = { "www" } });
        }))));
        _cluster.Settle();
    }

    private List<Replica> Replicas => _cluster.State.ReplicasOf("shop/web").All.ToList();

    private EndpointNetwork Network => EndpointView.Compute(_cluster.State).Single().Networks.Single();

    [Fact]
    public void A_service_is_its_virtual_ip_its_aliases_its_published_ports_and_its_backends()
    {
        var endpoint = Assert.Single(EndpointView.Compute(_cluster.State));
        Assert.Equal(("shop/web", "shop", "web"), (endpoint.ServiceId, endpoint.Stack, endpoint.Name));
        Assert.Equal([8080], endpoint.Ports.Select(p => p.Published));
        Assert.Equal(("shop_default", "10.160.0.2"), (Network.NetworkId, Network.VirtualIp));
        Assert.Equal(["www"], Network.Aliases);
        Assert.Equal([(1, "10.160.16.2", "a"), (2, "10.160.16.3", "a")], Network.Backends.Select(b => (b.Slot, b.Address, b.NodeId)));
    }

    /// <summary>Clients outside of the cluster must get their answers by the default route of the containers. The
    /// outward network is the one of this route, and null while replicas differ.</summary>
    [Fact]
    public void The_outward_network_is_that_of_the_highest_priority_that_is_not_internal()
    {
        var stack = Specs.Stack("shop", Specs.Service("web", 2).With(s => s.Networks.AddRange(
        [
            new NetworkAttachment { Network = "back", GatewayPriority = 9 }, new NetworkAttachment { Network = "one" }, new NetworkAttachment { Network = "two", GatewayPriority = 1 },
        ])));
        stack.Networks.AddRange([new NetworkSpec { Name = "back", Internal = true }, new NetworkSpec { Name = "one" }, new NetworkSpec { Name = "two" }]);
        _cluster.Do(Specs.Put(stack));
        Assert.Equal("shop_default", Outward());
        _cluster.Settle(5000);
        foreach (var replica in Replicas.Where(r => r.IsLive()))
            Observe(replica, o => o.Addresses["shop_two"] = $"10.162.16.{replica.Slot + 1}");
        Assert.Equal("shop_two", Outward());

        string? Outward() => EndpointView.Compute(_cluster.State).Single().Networks.SingleOrDefault(n => n.Outward)?.NetworkId;
    }

    [Fact]
    public void A_nodes_label_says_how_much_its_replicas_get()
    {
        _cluster.Do(new Operation { UpdateNode = new() { NodeId = "a", SetLabels = { [NodeWeight.Label] = "3" } } });
        Assert.Equal([3, 3], Network.Backends.Select(b => b.Weight));
    }

    [Fact]
    public void Canaries_are_told_apart_until_they_are_promoted()
    {
        Apply("v1");
        _cluster.Settle(5000);
        Apply("v2");
        _cluster.Settle(5000);
        Assert.Equal([(1, true), (2, false), (3, false)], Canaries());
        Assert.Equal(5, EndpointView.Compute(_cluster.State).Single().CanaryPercent);
        _cluster.Do(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutPromote } });
        _cluster.Settle(5000);
        Assert.All(Canaries(), b => Assert.False(b.Canary));

        (int Slot, bool Canary)[] Canaries() => [.. Network.Backends.OrderBy(b => b.Slot).Select(b => (b.Slot, b.Canary))];
        void Apply(string image)
        {
            _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 3, image).With(s => s.Update = new RolloutPolicy { Canary = 1, CanaryPercent = 5 }))));
            _cluster.Settle();
        }
    }

    [Theory]
    [InlineData(Health.None, 2)]
    [InlineData(Health.Healthy, 2)]
    [InlineData(Health.Starting, 1)]
    [InlineData(Health.Unhealthy, 1)]
    public void Only_the_healthy_are_backends(Health health, int backends)
    {
        Observe(Replicas[0], o => o.Health = health);
        Assert.Equal(backends, Network.Backends.Count);
    }

    [Fact]
    public void What_is_not_ready_is_no_backend_until_it_is_again()
    {
        _cluster.SetReady(Replicas[0], false);
        Assert.Equal([2], Network.Backends.Select(b => b.Slot));
        _cluster.SetReady(Replicas[0], true);
        Assert.Equal([1, 2], Network.Backends.Select(b => b.Slot));
    }

    [Fact]
    public void What_is_told_to_stop_leaves_at_once()
    {
        _cluster.Do(new Operation { SetDesired = new() { ReplicaId = Replicas[0].Id, Desired = DesiredState.DesiredShutdown } });
        Assert.Equal([2], Network.Backends.Select(b => b.Slot));
    }

    [Fact]
    public void What_is_on_a_lost_node_is_no_backend()
    {
        _cluster.Cut("a");
        Assert.Empty(Network.Backends);
    }

    [Fact]
    public void Who_may_call_is_known_by_address_before_it_serves_and_as_long_as_it_lives()
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 2), Specs.Service("db", 1).With(s => s.Allow = new() { Services = { "web" } }), Specs.Service("other", 1))));
        Assert.Equal(["10.160.16.2", "10.160.16.3"], Callers("db"));
        Observe(Replicas[0], o => o.Health = Health.Unhealthy);
        Assert.Equal(["10.160.16.2", "10.160.16.3"], Callers("db"));
        Observe(Replicas[1], o => o.State = ReplicaState.Failed);
        Assert.Equal(["10.160.16.2"], Callers("db"));
        Assert.False(EndpointView.Compute(_cluster.State).Single(e => e.Name == "other").Guarded);
    }

    [Fact]
    public void A_port_of_the_node_alone_is_not_the_services()
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 2).With(s => s.Ports.Add(new PortSpec { Target = 82, Published = 82, Mode = PortMode.Host })))));
        Assert.Empty(EndpointView.Compute(_cluster.State).Single().Ports);
    }

    [Fact]
    public void A_service_that_is_being_removed_has_no_endpoint()
    {
        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        Assert.Empty(EndpointView.Compute(_cluster.State));
    }

    private string[] Callers(string service) => [.. EndpointView.Compute(_cluster.State).Single(e => e.Name == service).Networks.Single().Callers];

    private void Observe(Replica replica, Action<Observed> change)
    {
        var observed = replica.Observed.Clone();
        change(observed);
        _cluster.Do(new Operation { SetObserved = new() { ReplicaId = replica.Id, NodeId = "a", Observed = observed } });
    }
}
