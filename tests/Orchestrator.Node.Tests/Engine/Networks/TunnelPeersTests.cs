using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Engine.Networks;

public sealed class TunnelPeersTests
{
    private static readonly NetworkPeer[] s_peers =
    [
        Peer(16, "203.0.113.1"), Peer(18, "203.0.113.2"), Peer(19, "192.168.1.2") with { IsOutboundOnly = true },
    ];

    [Fact]
    public void A_reachable_node_waits_for_outbound_only_ones_and_keeps_one_side_of_other_sessions_open() =>
        Assert.Equal(
            ["203.0.113.1:4788 16 20", "203.0.113.2:4788 18 0", " 19 0"], Describe(new FullTunnel(0, false, 0)));

    [Fact]
    public void An_outbound_only_node_calls_all_reachable_ones_and_finds_the_others_behind_the_relay() =>
        Assert.Equal(
            ["203.0.113.1:4788 16 10", "203.0.113.2:4788 18,19 10"], Describe(new FullTunnel(0, true, Relay: 18)));

    [Fact]
    public void A_learned_endpoint_needs_no_change_but_a_wrong_one_does()
    {
        var found = new WireGuardPeer("key", IPEndPoint.Parse("198.51.100.7:50000"), [IPAddress.Loopback]);

        Assert.True((found with { Endpoint = null }).IsMetBy(found));
        Assert.False((found with { Endpoint = IPEndPoint.Parse("203.0.113.1:4788") }).IsMetBy(found));
        Assert.False((found with { Inside = [] }).IsMetBy(found));
    }

    [Theory]
    [InlineData(NodeNumber.First)]
    [InlineData(256)]
    [InlineData(NodeNumber.Last)]
    public void Servers_and_agents_compute_the_same_address(int number) => Assert.Equal(
        NodeNumber.TunnelAddress(number).ToString(), WorkerPaths.TunnelAddress(new Node { Number = number }));

    // The keys are those of section 6.1 of RFC 7748.
    [Fact]
    public void A_public_key_follows_from_the_private_one() => Assert.Equal(
        "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a",
        Convert.ToHexStringLower(Curve25519.PublicKeyOf(
            Convert.FromHexString("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a"))));

    private static NetworkPeer Peer(int number, string address) =>
        new NetworkPeer(IPAddress.Parse(address), number) { TunnelKey = $"key {number}" };

    private static IEnumerable<string> Describe(FullTunnel own) =>
        from peer in TunnelPeers.Of(new NetworkPlan(17, IPAddress.Loopback, [], s_peers) { FullTunnel = own })
        let numbers = string.Join(',', peer.Inside.Select(address => address.GetAddressBytes()[3]))
        select $"{peer.Endpoint} {numbers} {peer.KeepaliveSeconds}";
}
