using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

/// <summary>The shared volume is on a, and its standby is b. A replica runs on each node.</summary>
public sealed class SharedFailoverTests
{
    private readonly StandbyStory _story = new StandbyStory(service: Web(1));
    private readonly List<Replica> _first;

    public SharedFailoverTests()
    {
        Cluster.Do(Specs.Scale("shop/web", 4));
        _story.Pass(10_000);
        _story.ReportCopy("b");
        _first = Cluster.Live("web").FindAll(replica => replica.NodeId != "a");
    }

    private FakeCluster Cluster => _story.Cluster;

    [Fact]
    public void A_failover_waits_for_the_lease_of_the_server_and_then_replaces_all_replicas()
    {
        _story.SwitchOff("a");
        _story.Pass(5000);
        Assert.True(LeaseRecalls.MayServe(_story.Group, _story.Facts));
        Assert.Equal(["a"], Cluster.Holders());

        _story.Pass(35_000);

        CheckReplaced();
        Assert.All(_first, old => Assert.True(Cluster.State.Replicas[old.Id].SharedVolumes[0].IsOutdated));
    }

    [Fact]
    public void A_drain_hands_the_volume_over_after_the_replicas_of_all_nodes_have_stopped()
    {
        Cluster.Applied += state => Assert.True(
            state.Volumes[DataCluster.Data].On("a") is { LeftBehind: false }
            || _first.TrueForAll(old => state.Replicas.GetValueOrDefault(old.Id)?.IsLive() != true));

        Cluster.Drain("a");
        _story.ReportCopy("b");
        _story.ReportCopy("b");

        CheckReplaced();
    }

    private static ServiceSpec Web(int replicas) => SharedVolumeTests.Web(replicas)
        .With(web => web.Container.Mounts[0].Standby = new StandbyPolicy { MaxLossMs = 60_000 });

    private void CheckReplaced()
    {
        Assert.Equal(["b"], Cluster.Holders());
        Assert.Equal(4, Cluster.Running("shop/web"));
        Assert.All(Cluster.Live("web"), replica => Assert.Equal("b", replica.SharedVolumes.Single().NodeId));
        Assert.Equal("b", Assert.Single(SharedVolumeOrders.Of(Cluster.State)).Key);
    }
}
