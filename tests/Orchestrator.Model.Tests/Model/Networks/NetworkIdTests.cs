using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

/// <summary>Tests the VXLAN ids, which mark the network of each packet between nodes.</summary>
public sealed class NetworkIdTests
{
    [Fact]
    public void New_networks_get_ids_far_from_those_of_Docker_Swarm()
    {
        var (state, result) = ClusterState.Empty.Apply(Put("shop", isDistant: true), 1, 1);
        Assert.Null(result.Refusal);
        Assert.Equal(10_000_001u, state.Networks["shop_default"].Vni);
    }

    /// <summary>Nodes of both versions must use the same id for a network. Otherwise its containers could not reach
    /// each other.</summary>
    [Fact]
    public void Networks_of_an_earlier_version_keep_their_ids()
    {
        var (before, _) = ClusterState.Empty.Apply(Put("old", isDistant: false), 1, 1);
        var (state, _) = before.Apply(Put("new", isDistant: true), 2, 1);
        (state, _) = state.Apply(Put("old", isDistant: true), 3, 1);
        var ids = state.Networks.Values.Select(n => (n.Id, n.Vni));
        Assert.Equal([("new_default", 10_000_001u), ("old_default", 4097u)], ids);
    }

    private static Change Put(string stack, bool isDistant) => new()
    {
        NowMs = 1, DistantNetworks = isDistant, Operations = { Specs.Put(Specs.Stack(stack, Specs.Service("web"))) },
    };
}
