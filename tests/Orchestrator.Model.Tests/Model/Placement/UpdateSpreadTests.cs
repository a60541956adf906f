using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Placement;

public sealed class UpdateSpreadTests
{
    [Theory, InlineData(2, 2), InlineData(3, 2), InlineData(3, 3), InlineData(5, 4)]
    public void Start_first_updates_keep_the_replicas_apart(int nodes, int replicas)
    {
        var cluster = new FakeCluster();
        foreach (var number in Enumerable.Range(1, nodes))
            cluster.AddNode($"n{number}");
        foreach (var version in Enumerable.Range(1, 5))
        {
            cluster.Apply(Specs.Service("web", replicas, $"app:{version}")
                .With(web => web.Update = new RolloutPolicy { Order = RolloutOrder.StartFirst }));
            cluster.Settle(60_000);

            Assert.Equal(replicas, cluster.Live("web").DistinctBy(replica => replica.NodeId).Count());
        }
    }
}
