using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Leading;

public sealed class ReturnWaitTests
{
    [Fact]
    public void A_restored_server_that_restarts_still_expects_the_first_nodes()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        cluster.AddNode("b");
        cluster.Do(new Operation
        {
            PutCluster = new() { Id = "c1", FormatLevel = FormatLevel.Newest, RestoreId = "r1" },
        });
        cluster.Cut("a", "b");
        Assert.All(cluster.State.Nodes.Values, n => Assert.Equal(NodeStatus.NodeDown, n.Status));
        Assert.Equal(["a", "b"], ReturnWait.Expected(cluster.State));

        cluster.Return("a");
        cluster.Do(new Operation { EndReturn = new() { NodeId = "a" } });
        Assert.Empty(ReturnWait.Expected(cluster.State));
    }
}
