using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Endpoints;

public sealed class LeadingVersionTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public LeadingVersionTests()
    {
        _cluster.AddNode("a");
        Put(Web("one", 80), "default");
    }

    [Theory, InlineData(RolloutOrder.StartFirst), InlineData(RolloutOrder.StopFirst)]
    public void Each_entry_always_leads_to_replicas_with_its_port(RolloutOrder order)
    {
        _cluster.Applied += AssertReachable;

        Put(Web("two", 8080).With(web => web.Update = new RolloutPolicy { Order = order }), "default");

        Assert.Equal(8080, EndpointOf(_cluster.State).Ports[0].Target);
    }

    [Fact]
    public void A_new_route_follows_the_others_to_the_old_port()
    {
        var next = Web("stuck", 8080).With(web => web.Update = new RolloutPolicy { Order = RolloutOrder.StartFirst });
        next.Http.Add(new HttpRoute(next.Http[0]) { Host = "new.test" });

        Put(next, "default");

        Assert.Equal([80, 80], EndpointOf(_cluster.State).Http.Select(route => route.Port));
    }

    [Fact]
    public void The_old_network_keeps_its_address_and_names_until_the_rollout_is_complete()
    {
        var before = EndpointOf(_cluster.State).Networks[0];
        var policy = new RolloutPolicy { Order = RolloutOrder.StartFirst };

        Put(Web("stuck", 80).With(web => web.Update = policy), "front");
        Assert.Equal(before, EndpointOf(_cluster.State).Networks[0]);
        Put(Web("two", 80).With(web => web.Update = policy), "front");

        Assert.Equal("shop_front", Assert.Single(EndpointOf(_cluster.State).Networks).NetworkId);
    }

    private static ServiceEndpoint EndpointOf(ClusterState state) =>
        EndpointView.Compute(state, state.Services["shop/web"])!;

    private static void AssertReachable(ClusterState state)
    {
        var endpoint = EndpointOf(state);
        var port = Assert.Single(
            endpoint.Networks[0].Backends.Select(each => state.Replicas[each.ReplicaId].Spec.Http[0].Port).Distinct());
        Assert.Equal((port, port), (endpoint.Http[0].Port, endpoint.Ports[0].Target));
    }

    private void Put(ServiceSpec web, string network)
    {
        web.Networks.Add(new NetworkAttachment { Network = network, Aliases = { $"www-{network}" } });
        _cluster.Do(Specs.Put(Specs.Stack("shop", web).With(stack => stack.Networks[0].Name = network)));
        _cluster.Settle(6000);
    }

    private static ServiceSpec Web(string image, int port) => new ServiceSpec(Specs.Service("web", 3, image))
    {
        Http = { new HttpRoute { Host = "shop.test", Path = "/", Port = port } },
        Ports = { new PortSpec { Published = 8002, Target = port } },
    };
}
