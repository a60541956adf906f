using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

public sealed class ShutdownTests
{
    private const long ProofMs = 2000;

    private readonly FakeCluster _cluster = new FakeCluster();

    public ShutdownTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
    }

    [Fact]
    public void All_replicas_get_successors_at_once_and_serve_until_those_do()
    {
        _cluster.Apply(Specs.Service("web", replicas: 6));
        _cluster.Applied += _ => Assert.True(_cluster.Live("web").Count(replica => replica.IsServing()) >= 6);

        _cluster.AnnounceShutdown("a");
        _cluster.Reconcile();
        Assert.Equal(9, _cluster.Live("web").Count);
        _cluster.Settle(ProofMs);

        Assert.Equal(Enumerable.Repeat("b", 6), NodesOf("web"));
    }

    [Fact]
    public void A_replica_with_data_stops_and_returns_with_the_boot()
    {
        _cluster.Apply(Specs.Service("db").Mount("data"));
        var home = NodesOf("db")[0];

        _cluster.AnnounceShutdown(home);
        _cluster.Settle(ProofMs);
        Assert.EndsWith($"is on {home}, which is shutting down", Assert.Single(_cluster.Live("db")).Message);
        _cluster.Boot(home);
        _cluster.Settle(ProofMs);

        Assert.Equal([home], NodesOf("db"));
        Assert.Equal(Availability.Active, _cluster.State.Nodes[home].Availability);
    }

    [Theory, InlineData(540_000, true), InlineData(660_000, false)]
    public void A_plain_Redis_waits_ten_minutes_for_its_node(long offMs, bool stays)
    {
        _cluster.Apply(Specs.Service("cache", image: "redis").With(each => each.Container.UnnamedVolumes.Add("/data")));
        var home = NodesOf("cache")[0];
        _cluster.AnnounceShutdown(home);
        _cluster.Settle(ProofMs);
        _cluster.PowerOff(home);
        _cluster.Settle();
        Assert.InRange(_cluster.WakeMs!.Value - _cluster.NowMs, 590_000, 600_000);

        _cluster.Skip(offMs);
        _cluster.Boot(home);
        _cluster.Settle(ProofMs);

        Assert.Equal(stays, Assert.Single(NodesOf("cache")) == home);
    }

    [Fact]
    public void A_whole_site_stops_without_waiting_for_a_minimum()
    {
        _cluster.Apply(Specs.Service("web", replicas: 4).With(web => web.MinAvailable = 3));

        _cluster.AnnounceShutdown("a");
        _cluster.Step();
        _cluster.AnnounceShutdown("b");
        _cluster.Settle();

        Assert.Equal(0, _cluster.Containers());
    }

    [Fact]
    public void The_replicas_spread_out_again_after_a_short_reboot()
    {
        _cluster.Apply(Specs.Service("web", replicas: 2));
        _cluster.AnnounceShutdown("a");
        _cluster.Settle(ProofMs);

        _cluster.Boot("a");
        _cluster.Settle(70_000);

        Assert.Equal(["a", "b"], NodesOf("web"));
    }

    [Fact]
    public void Single_replicas_spread_out_again_after_a_power_cut()
    {
        _cluster.Apply(Enumerable.Range(1, 8).Select(number => Specs.Service($"web{number}")));
        _cluster.PowerOff("a");
        _cluster.Settle(ProofMs);
        Assert.Equal(8, _cluster.State.ReplicasOn("b").Live);

        _cluster.Boot("a");
        _cluster.Settle(70_000);

        Assert.Equal((4, 4), (_cluster.State.ReplicasOn("a").Live, _cluster.State.ReplicasOn("b").Live));
        Assert.Null(_cluster.State.Nodes["a"].Absence);
    }

    private List<string> NodesOf(string service) =>
        [.. _cluster.Live(service).Select(replica => replica.NodeId).Order(StringComparer.Ordinal)];
}
