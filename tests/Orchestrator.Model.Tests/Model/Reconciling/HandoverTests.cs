using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Xunit;
using static Orchestrator.Tests.Model.Reconciling.ReleaseStory;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>A removed service serves until the other services of its apply have their new versions.</summary>
public sealed class HandoverTests
{
    private readonly ReleaseStory _story = new ReleaseStory(Site("web"));

    [Fact]
    public void The_route_of_a_renamed_service_always_has_one_backend()
    {
        var seen = new List<string>();
        _story.Cluster.Applied += _ => seen.Add(_story.Routed());

        _story.Apply(Site("site"));

        Assert.Equal(["web:1", "site:1"], seen.Distinct());
        Assert.Equal(["shop/site"], _story.Cluster.State.Services.Keys);
    }

    [Fact]
    public void The_new_service_awaits_the_port_of_the_old_one()
    {
        var port = _story["web"].Spec.Http[0].Port;
        _story.Cluster.Listen(_story.Cluster.Live("web")[0], port);

        _story.Put(Site("site"));
        _story.Cluster.Reconcile();

        Assert.Equal([port], AwaitedPorts.Of(_story.Cluster.State, _story.Cluster.Live("site")[0]));
    }

    [Fact]
    public void A_successor_that_keeps_failing_is_rolled_back_and_the_old_replica_stays()
    {
        var old = _story.Cluster.Live("web")[0].Id;
        _story.Put(Site("site", "bad"));
        _story.StepUntil(() => _story.Failure is not null);

        _story.TakeBack();

        Assert.Equal(("web=one", "web:1", old), (_story.Images, _story.Routed(), _story.Cluster.Live("web")[0].Id));
    }

    [Fact]
    public void A_route_that_the_apply_has_removed_or_changed_closes_at_once()
    {
        _story.Put(Site("site", "stuck").With(site => site.Http[0].Host = "other.test"));

        Assert.Equal("site:0", _story.Routed());
        Assert.Contains(EndpointView.Compute(_story.Cluster.State), endpoint => endpoint.Name == "web");
    }

    [Theory, InlineData("time"), InlineData("removal"), InlineData("drain")]
    public void The_handover_has_an_end(string cause)
    {
        _story.Put(Site("site", "stuck"));
        _story.Cluster.Settle();
        _story.Cluster.Skip(300_000);
        _story.Put(Site("site", "stuck"), Plain("other"));

        if (cause == "time")
            _story.Cluster.Skip(300_000);
        else if (cause == "drain")
            _story.Cluster.Drain("a");
        else
            _story.Cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        _story.Cluster.Settle();

        Assert.Empty(_story.Cluster.Live("web"));
    }

    [Fact]
    public void A_service_with_data_stops_at_once()
    {
        _story.Apply(Site("web").Mount("files"));

        _story.Put(Site("site").Mount("files"));

        Assert.Equal("site:0", _story.Routed());
        Assert.Null(_story["web"].Handover);
    }

    private static ServiceSpec Site(string name, string image = "one") => Plain(name, image).Route("shop.test");
}
