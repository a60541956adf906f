using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.PreviewCopies;

public sealed class DrillTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public DrillTests()
    {
        var drill = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest, IsDrill = true };
        _cluster.Do(new Operation { PutCluster = drill });
        _cluster.AddNode("a");
    }

    private (bool IsClosed, int Ports) Reach =>
        (_cluster.State.Networks["shop_default"].Closed, EndpointView.Compute(_cluster.State).Sum(e => e.Ports.Count));

    [Fact]
    public void A_drill_has_no_way_out_and_no_ports_until_their_permits_are_given()
    {
        _cluster.Apply(Specs.Service("web").With(web => web.Ports.Add(new PortSpec { Target = 80, Published = 8080 })));
        Assert.Equal((true, 0), Reach);

        Allow(Openings.OutsidePermit);
        Assert.Equal((false, 0), Reach);

        Allow(Openings.PortsPermit);
        Assert.Equal((false, 1), Reach);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_restore_decides_anew_which_networks_are_closed(bool isDrill)
    {
        _cluster.Apply(Specs.Service("web"));
        var snapshot = _cluster.State.ToSnapshot().Clone();
        (snapshot.Cluster.IsDrill, snapshot.Networks.Single().Closed) = (isDrill, !isDrill);

        Assert.Equal(isDrill, WayOut.AfterRestore(ClusterState.FromSnapshot(snapshot)).Networks["shop_default"].Closed);
    }

    [Fact]
    public void A_service_in_the_network_of_its_node_waits_for_both_permits()
    {
        var stack = Specs.Stack("shop", Specs.Service("web").With(web => web.NetworkMode = "host"));
        stack.Services[0].Networks.Clear();
        _cluster.Do(Specs.Put(stack));
        _cluster.Settle();
        Assert.Contains("allow shop preview:outside preview:ports", _cluster.Live("web").Single().Message);

        Allow(Openings.OutsidePermit);
        Assert.False(_cluster.Live("web").Single().IsPlaced());

        Allow(Openings.PortsPermit);
        Assert.True(_cluster.Live("web").Single().IsPlaced());
    }

    private void Allow(string permit)
    {
        var update = new UpdatePolicyRequest { Stack = "shop", Allow = { permit } };
        _cluster.Do(new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = update } });
        _cluster.Settle();
    }
}
