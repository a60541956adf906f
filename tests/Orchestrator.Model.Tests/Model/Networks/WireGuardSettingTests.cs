using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Reporting;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

public sealed class WireGuardSettingTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public WireGuardSettingTests() => Raise(FormatLevel.Fourth);

    [Theory]
    [InlineData(false, "key", "node a runs an earlier release")]
    [InlineData(true, "", "node a has no WireGuard; install the package wireguard-go")]
    public void It_stays_off_while_a_node_could_not_follow(bool knows, string key, string reason)
    {
        Add("a", machine => (machine.KnowsWireguard, machine.WireguardKey) = (knows, key));

        Assert.Contains(reason, Turn(true)?.Message, StringComparison.Ordinal);
        Assert.False(_cluster.State.AllInTunnel());
    }

    [Fact]
    public void It_stays_on_while_a_node_needs_it()
    {
        Add("home", machine => machine.OutboundOnly = true);

        Assert.Null(Turn(true));
        Assert.Contains("node home is outbound-only", Turn(false)?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void It_needs_servers_that_all_know_it()
    {
        var old = new FakeCluster();
        old.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = FormatLevel.Third } });
        old.Do(new Operation { UpdateCluster = new UpdateCluster { Wireguard = true } });

        Assert.False(old.State.AllInTunnel());
    }

    [Fact]
    public void Replicas_wait_until_others_can_reach_their_node()
    {
        Add("home", machine => machine.OutboundOnly = true);
        _cluster.Apply(Specs.Service("web"));
        Assert.Contains("wireguard=on", _cluster.Live("web")[0].Message, StringComparison.Ordinal);

        Turn(true);
        Add("bare", machine => machine.WireguardKey = "");
        _cluster.Apply(Specs.Service("web", 4));

        Assert.Equal(["home"], _cluster.Live("web").Select(replica => replica.NodeId).Distinct());
    }

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public void The_address_of_an_outbound_only_node_may_repeat(bool first, bool second, bool isAccepted)
    {
        Add("a", machine => machine.OutboundOnly = first);
        var register = new Register { NodeId = "b", Hostname = "b", Description = Machine("b") };
        register.Description.OutboundOnly = second;

        Assert.Equal(isAccepted, RegisterCheck.Refusal(_cluster.State, register) is null);
        var own = RegisterCheck.Check(_cluster.State, register, new Remarks()).Description.OwnAddresses;
        Assert.Equal(isAccepted, own.Count > 0);
    }

    [Fact]
    public void An_agent_hears_of_each_change_and_of_the_order_of_relays()
    {
        Add("a", _ => { });
        Add("b", _ => { });
        _cluster.Drain("b");
        var (told, view) = (new NodeAssignments("a"), ClusterView.Of(_cluster.State));
        Assert.False(told.Whole(view).Wireguard);

        Turn(true);
        var change = told.Difference(view = ClusterView.Of(_cluster.State, view));
        Assert.Equal((true, true), (change?.Wireguard, change?.PutPeers.Single().RelaysLast));
        Assert.True(told.Whole(view).Wireguard);

        Turn(false);
        Assert.True(told.Difference(ClusterView.Of(_cluster.State, view)) is { HasWireguard: true, Wireguard: false });
    }

    private static NodeDescription Machine(string name) => Specs.Node(4, 8192).With(machine =>
    {
        (machine.Address, machine.KnowsWireguard, machine.WireguardKey) = ("192.168.1.2", true, name);
        machine.OwnAddresses.Add(machine.Address);
    });

    private void Raise(int level) =>
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = level } });

    private Refusal? Turn(bool isOn) =>
        _cluster.Propose(new Operation { UpdateCluster = new UpdateCluster { Wireguard = isOn } }).Refusal;

    private void Add(string name, Action<NodeDescription> change)
    {
        _cluster.AddNode(name);
        var put = new PutNode { Id = name, Hostname = name, Description = Machine(name).With(change) };
        _cluster.Do(new Operation { PutNode = put });
    }
}
