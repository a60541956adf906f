using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Volumes;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>No command lets a slot start away from its volume without a name, unless a person accepts that.</summary>
public sealed class UnnamedRiskTests
{
    private static readonly string s_volume = VolumeNames.OfSlot("shop", "db", 1, "/data");

    private readonly RiskyCluster _shop = new RiskyCluster("a", "b");

    private string Home => _shop.Cluster.Live("db").Single().NodeId;

    private string Other => Home == "a" ? "b" : "a";

    [Fact]
    public void A_drain_names_the_volume_and_the_move_that_takes_the_replica_along()
    {
        _shop.Apply(Unnamed());
        var (home, other) = (Home, Other);

        var risk = Assert.Single(_shop.Examine(Drain(home)));
        Assert.Contains($"`orc volume move {s_volume} {other} --stop`", risk.Remedy, StringComparison.Ordinal);
        Assert.Empty(_shop.Examine(Drain(other)));
        Assert.Empty(_shop.Examine(Hold(s_volume, home), Move(s_volume, home, other)));

        _shop.Do(Hold(s_volume, home));
        Assert.Equal("", Home);
        _shop.Do(Move(s_volume, home, other));
        Assert.Equal(other, Home);
        Assert.Empty(_shop.Examine(Drain(home)));
    }

    [Fact]
    public void An_empty_volume_stops_no_drain()
    {
        _shop.Apply(Unnamed());
        _shop.Facts = new ChangeFacts { Survey = (_, _) => new DataSurvey { IsEmpty = true } };

        Assert.Empty(_shop.Examine(Drain(Home)));
    }

    [Fact]
    public void A_constraint_that_moves_the_slot_is_a_risk_too()
    {
        _shop.Apply(Unnamed());

        Assert.Single(_shop.Apply(Unnamed().With(spec => spec.Constraints.Add($"node.hostname=={Other}"))));
    }

    [Theory, InlineData("shop_log", "shop_media"), InlineData("shop_media", "shop_log")]
    public void The_volume_moves_while_the_others_are_on_their_way(string first, string last)
    {
        _shop.Apply(Unnamed().Mount("log").Mount("media"));
        var (home, other) = (Home, Other);
        IReadOnlyList<Risk> Examine(string volume) => _shop.Examine(Hold(volume, home), Move(volume, home, other));
        foreach (var volume in (string[])[first, s_volume, last])
        {
            if (volume == s_volume)
                Assert.Contains($"move {s_volume} {other}", Assert.Single(Examine(last)).Remedy);
            Assert.Empty(Examine(volume));
            _shop.Do(Hold(volume, home));
            _shop.Do(Move(volume, home, other));
        }

        Assert.Equal(other, Home);
    }

    [Fact]
    public void The_slot_stays_on_a_node_that_returns_with_an_older_disk()
    {
        _shop.Apply(Unnamed());
        var node = _shop.Cluster.State.Nodes[Home];
        var register = new Register { NodeId = node.Id, Hostname = node.Hostname, Description = node.Description };

        _shop.Do([.. Registration.Operations(register, _shop.Cluster.State)]);

        Assert.Equal(node.Id, Home);
    }

    [Fact]
    public void The_move_of_a_named_volume_must_not_leave_the_other_one_behind()
    {
        _shop.Apply(Unnamed().Mount("log"));

        Assert.Single(_shop.Examine(Hold("shop_log", Home), Move("shop_log", Home, Other)));
        Assert.Single(_shop.Examine(Hold(s_volume, Home), Move(s_volume, Home, Other)));
    }

    private static Operation Drain(string node) =>
        new Operation { UpdateNode = new UpdateNode { NodeId = node, Availability = Availability.Drain } };

    private static Operation Hold(string volume, string node) => new Operation
    {
        HoldVolume = new HoldVolume { Name = volume, NodeId = node, Reason = "is being moved", Stop = true },
    };

    private static Operation Move(string volume, string from, string to) => new Operation
    {
        ReleaseVolume = new ReleaseVolume { Name = volume, NodeId = from, MovedTo = to, Arrival = "moved" },
    };
}
