using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>Tests which version gets the traffic during a blue-green update. Scenarios/update_blue_green*.txt show when
/// replicas start and stop.</summary>
public sealed class BlueGreenTests
{
    private readonly FakeCluster _cluster = new();
    private readonly HashSet<string> _seen = [];

    public BlueGreenTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
        Apply("app", 80);
        _cluster.Settle(2000);
        _cluster.Applied += state => _seen.Add(Traffic(state));
    }

    [Fact]
    public void All_the_traffic_goes_over_in_one_change_and_back_in_one()
    {
        Apply("next", 8080);
        _cluster.Settle(2000);
        Assert.Equal(["app app app to 80", "next next next to 8080"], _seen.Order());
        _seen.Clear();

        var undone = _cluster.NowMs;
        _cluster.Do(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo } });
        _cluster.Reconcile();
        Assert.Equal("app app app to 80", Traffic(_cluster.State));
        Assert.Equal(undone, _cluster.NowMs);
        _cluster.Settle(2000);
        Assert.Equal(["app app app to 80", "next next next to 8080"], _seen.Order());
    }

    [Fact]
    public void A_version_that_is_given_up_for_another_one_never_gets_any()
    {
        Apply("stuck", 80);
        for (var i = 0; i < 20; i++)
            _cluster.Step();
        Apply("next", 80);
        _cluster.Settle(2000);
        Assert.Equal(["app app app to 80", "next next next to 80"], _seen.Order());
        Assert.DoesNotContain(_cluster.State.Replicas.Values, r => r.IsLive() && r.Spec.Container.Image == "stuck");
    }

    [Fact]
    public void What_is_held_does_not_go_over()
    {
        Apply("next", 80);
        _cluster.Do(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutPause } });
        _cluster.Settle(2000);
        Assert.Equal("app app app to 80", Traffic(_cluster.State));
        _cluster.Do(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutResume } });
        _cluster.Settle(2000);
        Assert.Equal("next next next to 80", Traffic(_cluster.State));
    }

    private void Apply(string image, int port) => _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 3, image).With(s =>
    {
        s.Update = new() { BlueGreen = true, KeepOldMs = 60_000 };
        s.Ports.Add(new PortSpec { Target = port, Published = 80 });
    }))));

    // Returns the images of the service's backends and their port, such as "app app app to 80".
    private static string Traffic(ClusterState state)
    {
        var endpoint = EndpointView.Compute(state, state.Services["shop/web"])!;
        return $"{string.Join(' ', endpoint.Networks.Single().Backends.Select(b => state.Replicas[b.ReplicaId].Spec.Container.Image))} to {endpoint.Ports.Single().Target}";
    }
}
