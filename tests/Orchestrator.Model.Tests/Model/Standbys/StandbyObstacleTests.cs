using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Standbys;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

/// <summary>The standby has a recent copy, but cannot start containers.</summary>
public sealed class StandbyObstacleTests
{
    private const string Problem = "b cannot start containers: its disk is full";

    private readonly FakeCluster _cluster = new();
    private readonly Dictionary<string, StandbyReport> _reports = [];

    public StandbyObstacleTests()
    {
        AddNode("a");
        AddNode("b");
        _cluster.Apply(Specs.Service("db").Mount("data")
            .With(db => db.Container.Mounts[0].Standby = new StandbyPolicy { MaxLossMs = 60_000 }));
        Settle();
        var copy = new PooledVolume
        {
            Name = Group.Volumes[0].Name, Epoch = Group.Record.Epoch, Snapshot = "s", FreshMs = 1, HasImages = true,
        };
        _reports["b"] = new StandbyReport { Volumes = { copy }, Obstacle = "its disk is full" };
    }

    private StandbyGroup Group => Assert.Single(StandbyGroups.Of(_cluster.State));

    private StandbyFacts Facts => new(_reports, 1, _ => new Silence(WasHeard: true, 0));

    [Fact]
    public void A_drain_leaves_the_service_running_until_the_standby_is_ready()
    {
        _cluster.Drain("a");
        Settle();
        Assert.Equal((1, Problem), (_cluster.Running("shop/db"), StandbyHealth.StatusOf(Group, Facts).Problem));
        Assert.Equal(Problem, StandbyPlan.FailoverObstacle(Group, Facts));

        _reports["b"].Obstacle = "";
        Settle();

        Assert.Equal(StandbyGroup.HandingOver, Group.Held);
    }

    [Theory]
    [InlineData("", "c")]
    [InlineData("its disk is full", "b")]
    public void Another_node_takes_its_place_if_it_can_start_containers(string obstacle, string standby)
    {
        AddNode("c");
        _reports["c"] = new StandbyReport { Obstacle = obstacle };

        Settle();

        Assert.Equal(standby, Group.Record.NodeId);
    }

    private void AddNode(string name)
    {
        _cluster.AddNode(name);
        var description = Specs.Node(4, 8192).With(d => d.KeepsStandbys = true);
        _cluster.Do(new Operation { PutNode = new() { Id = name, Hostname = name, Description = description } });
    }

    private void Settle()
    {
        for (var round = 0; round < 5; round++)
        {
            _cluster.Settle();
            _cluster.Do(new StandbyPlan([Group], Facts).Next(_cluster.State));
        }
    }
}
