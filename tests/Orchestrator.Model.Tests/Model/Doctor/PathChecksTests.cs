using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Xunit;

namespace Orchestrator.Tests.Model.Doctor;

public sealed class PathChecksTests
{
    [Theory]
    [InlineData("10.0.0.2", "allow UDP 4789")]
    [InlineData("203.0.113.2", "wireguard=on")]
    public void Nobody_is_told_to_open_VXLAN_to_the_internet(string address, string remedy)
    {
        ExaminedNode[] nodes = [Node("a", "10.0.0.1"), Node("b", address)];

        var findings = PathChecks.Of(nodes.Select(node => node with { IsInTunnel = false }).ToList()).ToList();

        Assert.Equal(2, findings.Count(finding => finding.Remedy.Contains(remedy, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(false, "nat")]
    [InlineData(true, "")]
    public void NAT_is_a_problem_unless_the_node_is_outbound_only(bool isOutboundOnly, string subjects)
    {
        var (cloud, home) = (Node("cloud", "203.0.113.1", "home"), Node("home", "192.168.1.2", "cloud"));
        (cloud.Facts!.Heard[0].FromAddress, home.Description.OutboundOnly) = ("198.51.100.7", isOutboundOnly);

        Assert.Equal(subjects, string.Join(' ', PathChecks.Of([cloud, home]).Select(finding => finding.Subject)));
    }

    [Fact]
    public void Outbound_only_nodes_that_do_not_hear_each_other_name_their_relay_or_ask_for_one()
    {
        ExaminedNode[] homes = [Node("a", "192.168.1.2", "cloud"), Node("b", "192.168.1.2", "cloud")];
        Array.ForEach(homes, home => home.Description.OutboundOnly = true);
        var cloud = Node("cloud", "203.0.113.1", "a", "b") with { IsRelay = true };

        Assert.Equal(2, PathChecks.Of([.. homes, cloud]).Count(finding => finding.Problem.Contains("relay cloud ")));
        Assert.Equal(2, PathChecks.Of(homes).Count(finding => finding.Remedy.StartsWith("add a worker")));
    }

    [Fact]
    public void A_node_without_WireGuard_is_the_only_one_that_is_blamed()
    {
        var bare = Node("bare", "203.0.113.2");
        bare.Description.WireguardKey = "";

        Assert.Equal("bare", Assert.Single(PathChecks.Of([Node("a", "203.0.113.1"), bare])).Machine);
    }

    private static ExaminedNode Node(string name, string address, params string[] heard)
    {
        var facts = new NodeFacts
        {
            Machine = new MachineFacts(), Heard = { heard.Select(id => new HeardPeer { NodeId = id, Whole = true }) },
        };
        return new ExaminedNode(name, name, address, facts, null)
        {
            IsInTunnel = true, Description = new NodeDescription { WireguardKey = name },
        };
    }
}
