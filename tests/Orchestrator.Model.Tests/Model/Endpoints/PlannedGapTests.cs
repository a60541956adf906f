using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Model.Endpoints;

public sealed class PlannedGapTests
{
    private readonly FakeCluster _cluster = new FakeCluster();
    private readonly List<ServiceEndpoint> _seen = [];

    public PlannedGapTests()
    {
        _cluster.AddNode("a");
        _cluster.Apply(Web("one"));
        _cluster.Applied += state => _seen.Add(EndpointView.Compute(state, state.Services["shop/web"])!);
    }

    private List<ServiceEndpoint> Empty => _seen.FindAll(endpoint => endpoint.Networks[0].Backends.Count == 0);

    [Fact]
    public void Requests_wait_during_the_whole_update_of_the_only_replica()
    {
        _cluster.Apply(Web("two"));

        Assert.Equal([70_000], Empty.Select(endpoint => endpoint.ReplacementMs).Distinct());
        Assert.Equal(0, _seen[^1].ReplacementMs);
    }

    [Fact]
    public void No_request_waits_after_a_crash()
    {
        _cluster.End(_cluster.Live("web")[0], 1);
        _cluster.Settle();

        Assert.Equal([0], Empty.Select(endpoint => endpoint.ReplacementMs).Distinct());
    }

    [Fact]
    public void The_wait_ends_when_the_successor_fails()
    {
        _cluster.Apply(Web("bad"));

        Assert.Equal(0, Empty[^1].ReplacementMs);
    }

    [Fact]
    public void No_request_waits_for_a_successor_without_a_node()
    {
        _cluster.Drain("a");
        _cluster.Settle();

        Assert.Equal(0, Empty[^1].ReplacementMs);
    }

    private static ServiceSpec Web(string image) => Specs.Service("web", image: image).Route("shop.test");
}
