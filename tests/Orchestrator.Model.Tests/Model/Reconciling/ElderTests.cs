using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>The old replica of a slot is restarted and drained like any other while its successor is stuck.</summary>
public sealed class ElderTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public ElderTests()
    {
        _cluster.AddNode("a");
        _cluster.Apply(Web("one"));
        _cluster.Settle(2000);
        _cluster.AddNode("b");
    }

    private Replica Old => Assert.Single(_cluster.Live("web"), replica => replica.Spec.Container.Image == "one");

    private Service Service => _cluster.State.Services["shop/web"];

    [Theory, InlineData("bad", 1), InlineData("two", 100)]
    public void A_crashed_old_replica_returns(string image, int cpus)
    {
        Put(Web(image).Reserve(cpus, 10));

        _cluster.End(Old, 1);
        Pass();

        Assert.True(Old.IsServing());
        Assert.Equal(image == "bad", Service.IsPausedByFailure());
    }

    [Theory]
    [InlineData("bad", 1, RolloutOrder.StartFirst), InlineData("two", 100, RolloutOrder.StartFirst)]
    [InlineData("gone", 1, RolloutOrder.StopFirst), InlineData("two", 100, RolloutOrder.StopFirst)]
    public void A_drain_moves_the_old_replica_without_a_gap(string image, int cpus, RolloutOrder order)
    {
        Put(Web(image).Reserve(cpus, 10).With(web => web.Update.Order = order));
        _cluster.Applied += state => Assert.Contains(
            state.Replicas.Values, each => each.IsServing() && each.Desired == DesiredState.DesiredRunning);

        _cluster.Drain("a");
        Pass();

        Assert.Equal(("b", true), (Old.NodeId, Old.IsServing()));
    }

    [Fact]
    public void A_crashed_old_replica_returns_although_no_node_meets_its_constraint_any_more()
    {
        _cluster.Do(new Operation { UpdateNode = new UpdateNode { NodeId = "a", SetLabels = { ["disk"] = "ssd" } } });
        Put(Web("one").With(web => web.Constraints.Add("node.labels.disk==ssd")));
        Put(Web("bad"));
        _cluster.Do(new Operation { UpdateNode = new UpdateNode { NodeId = "a", SetLabels = { ["disk"] = "hdd" } } });

        _cluster.End(_cluster.Live("web").First(replica => replica.Spec.Container.Image == "one"), 1);
        Pass();

        Assert.True(Old.IsServing());
    }

    [Fact]
    public void A_correction_replaces_the_restarted_old_replica()
    {
        Put(Web("bad"));
        _cluster.End(Old, 1);
        Pass();

        Put(Web("two"));

        Assert.Equal(("two", false), (Assert.Single(_cluster.Live("web")).Spec.Container.Image, Service.IsUnderWay()));
    }

    private void Put(ServiceSpec web)
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", web)));
        Pass();
    }

    private void Pass()
    {
        for (var step = 0; step < 80; step++)
            _cluster.Step();
    }

    private static ServiceSpec Web(string image) => Specs.Service("web", image: image)
        .With(web => web.Update = new RolloutPolicy { Order = RolloutOrder.StartFirst });
}
