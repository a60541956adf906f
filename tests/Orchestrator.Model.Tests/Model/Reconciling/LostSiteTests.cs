using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

public sealed class LostSiteTests
{
    [Fact]
    public void A_successor_is_placed_again_if_its_node_falls_silent_too()
    {
        var cluster = new FakeCluster { HasShippedTimes = true };
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });
        foreach (var node in new[] { "a", "b", "c", "d", "e" })
            cluster.AddNode(node);
        cluster.Apply(Specs.Service("web"));
        cluster.Settle(2000);
        var first = cluster.Live("web").Single().NodeId;
        cluster.Cut(first);
        for (var step = 0; step < 10 && cluster.Live("web").Count == 1; step++)
            cluster.Step();
        var second = cluster.Live("web").Single(replica => replica.NodeId != first).NodeId;

        cluster.Cut(second);
        for (var step = 0; step < 20; step++)
            cluster.Step();

        Assert.Contains(cluster.Live("web"), r => r.IsServing() && r.NodeId != first && r.NodeId != second);
    }
}
