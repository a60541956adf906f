using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

public sealed class SidecarOwnerTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public SidecarOwnerTests()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });
        _cluster.AddNode("a");
        var sidecar = new ServiceSpec(Specs.Service("torrent"))
        {
            Container = { PidMode = "service:vpn" }, Affinity = { "vpn" },
            DependsOn = { new Dependency { Service = "vpn", Condition = DependencyCondition.ServiceHealthy } },
        };
        _cluster.Apply(Specs.Service("vpn"), sidecar);
    }

    [Fact]
    public void Each_start_of_a_sidecar_waits_for_its_healthy_owner()
    {
        _cluster.SetReady(_cluster.Live("vpn").Single(), ready: false);
        _cluster.End(_cluster.Live("torrent").Single(), 1);
        _cluster.Settle(10_000);
        Assert.Equal(0, _cluster.Running("shop/torrent"));

        _cluster.SetReady(_cluster.Live("vpn").Single(), ready: true);
        _cluster.Settle(10_000);
        Assert.Equal(1, _cluster.Running("shop/torrent"));
    }

    [Fact]
    public void An_owner_cannot_be_scaled_beyond_one_replica()
    {
        Assert.Contains("its sidecar torrent", _cluster.Propose(Specs.Scale("shop/vpn", 2)).Refusal?.Message);
        _cluster.Do(Specs.Scale("shop/vpn", 0));
    }
}
