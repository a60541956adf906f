using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Dispatching;

public sealed class WitnessesTests
{
    private readonly ManualTime _time = new();
    private readonly FakeCluster _cluster = new();
    private readonly Witnesses _witnesses;

    public WitnessesTests()
    {
        _witnesses = new Witnesses(_time);
        foreach (var (index, name) in "abcde".Index())
        {
            var description = new NodeDescription { Address = $"10.0.0.{index}", ImagePort = 4602 };
            (description.KnowsWireguard, description.WireguardKey) = (true, $"key of {name}");
            _cluster.AddNode($"{name}");
            var put = new PutNode { Id = $"{name}", Hostname = $"{name}", Description = description };
            _cluster.Do(new Operation { PutNode = put });
        }
    }

    [Fact]
    public void Three_nodes_are_asked_each_second_from_a_missed_heartbeat_on()
    {
        Assert.Empty(Ask(silentMs: 1200));

        var first = Ask(silentMs: 1600);
        Assert.Equal(["b", "c", "d"], first.Select(question => question.WitnessId));
        Assert.All(first, question => Assert.Equal("10.0.0.0:4602", question.Trial.Address));
        Assert.Empty(Ask(silentMs: 1800));

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Contains("e", Ask(silentMs: 2600).Select(question => question.WitnessId));
    }

    [Fact]
    public void Witnesses_use_the_tunnel_if_all_traffic_between_workers_does()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = FormatLevel.Newest } });
        _cluster.Do(new Operation { UpdateCluster = new UpdateCluster { Wireguard = true } });

        var addresses = Ask(silentMs: 1600).Select(question => question.Trial.Address).Distinct();

        Assert.Equal([$"169.254.79.{_cluster.State.Nodes["a"].Number}:4602"], addresses);
    }

    [Fact]
    public void One_witness_that_was_asked_is_enough_for_a_moment()
    {
        Ask(silentMs: 1600);
        _witnesses.Hear("e", new PeerTrial { NodeId = "a", Reached = true });
        Assert.Equal(Reach.Unknown, _witnesses.About("a"));

        _witnesses.Hear("b", new PeerTrial { NodeId = "a" });
        Assert.Equal(Reach.Unreached, _witnesses.About("a"));
        _witnesses.Hear("c", new PeerTrial { NodeId = "a", Reached = true });
        Assert.Equal(Reach.Reached, _witnesses.About("a"));

        _time.Advance(TimeSpan.FromSeconds(3));
        Ask(silentMs: 4600);
        Assert.Equal(Reach.Unknown, _witnesses.About("a"));
    }

    private IReadOnlyList<(string WitnessId, PeerTrial Trial)> Ask(long silentMs)
    {
        var signs = _cluster.State.Nodes.Keys
            .Select(id => new NodeSigns(id, new Silence(true, id == "a" ? silentMs : 0)) { HasSession = true });
        return _witnesses.Ask(_cluster.State, SilenceLimits.Default, [.. signs]);
    }
}
