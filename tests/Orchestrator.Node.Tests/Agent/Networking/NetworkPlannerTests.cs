using System.Net;
using Orchestrator.Agent.Networking;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Networking;

public sealed class NetworkPlannerTests
{
    private static readonly PlannedNode s_node =
        new(16, IPAddress.Parse("10.0.0.1"), 4789, HasTunnel: false, HasIpv6: true);

    [Fact]
    public void A_node_takes_part_where_it_has_addresses_and_can_encrypt()
    {
        var assigned = Assigned(
            new() { Id = "large", Vni = 1, Subnet = "10.160.0.0/16" },
            new() { Id = "secret", Vni = 2, Subnet = "10.161.0.0/16", Encrypted = true },
            Small("small", "172.28.0.0/24", 16), Small("full", "172.28.1.0/24", 17));
        Assert.Equal(["large", "small"], NetworkPlanner.NetworksOf(assigned, s_node).Select(n => n.Id));
        var able = s_node with { HasTunnel = true };
        Assert.Equal(["large", "secret", "small"], NetworkPlanner.NetworksOf(assigned, able).Select(n => n.Id));
    }

    [Fact]
    public void With_the_setting_wireguard_no_network_is_plain_also_after_a_restart()
    {
        var (told, restarted) = (Assigned(Small("lan", "172.28.0.0/24", 16)), new AssignedNetworks());
        told.Merge(new Assignments { Wireguard = true });
        told.Merge(new Assignments { PeersSet = true });
        restarted.Merge(told.ToWhole());

        Assert.True(Assert.Single(NetworkPlanner.NetworksOf(restarted, s_node with { HasTunnel = true })).Encrypted);
        Assert.Empty(NetworkPlanner.NetworksOf(restarted, s_node));
        Assert.NotNull(NetworkPlanner.Plan(restarted, s_node, []).FullTunnel);
    }

    [Fact]
    public void Only_virtual_ips_outside_their_range_are_kept_from_containers()
    {
        var assigned = Assigned(Small("lan", "172.28.0.0/24", 16));
        ServiceEndpoint[] services = [Endpoint("a", "172.28.0.250"), Endpoint("b", "172.28.0.5"), Endpoint("c", "")];
        assigned.Merge(new() { PutEndpoints = { services } });
        var network = Assert.Single(NetworkPlanner.NetworksOf(assigned, s_node));
        Assert.Equal([IPAddress.Parse("172.28.0.250")], network.ChosenVirtualIps!);
    }

    /// <summary>A machine that joins again keeps its WireGuard key, while the cluster may still have its earlier
    /// record.</summary>
    [Fact]
    public void One_peer_alone_has_a_key_and_a_peer_without_a_good_address_is_left_out()
    {
        var key = Convert.ToBase64String(new byte[32]);
        var assigned = Assigned();
        assigned.Merge(new()
        {
            PeersSet = true,
            Peers =
            {
                new Peer { Address = "10.0.0.2", Number = 17, WireguardKey = key, Lost = true },
                new Peer { Address = "10.0.0.2", Number = 18, WireguardKey = key },
                new Peer { Address = "worker-3", Number = 19 },
            },
        });
        var peers = NetworkPlanner.Plan(assigned, s_node, []).Peers;
        Assert.Equal([(17, null), (18, key)], peers.Select(p => (p.Number, p.TunnelKey)));
        Assert.Equal([17], assigned.LostNodes);
    }

    private static AssignedNetworks Assigned(params Network[] networks)
    {
        var assigned = new AssignedNetworks();
        assigned.Merge(new() { Whole = true, Networks = { networks } });
        return assigned;
    }

    private static Network Small(string id, string subnet, int block) =>
        new() { Id = id, Vni = 9, Subnet = subnet, Shares = { new NetworkShare { Number = 8, NodeNumber = block } } };

    private static ServiceEndpoint Endpoint(string id, string address) =>
        new() { ServiceId = id, Networks = { new EndpointNetwork { NetworkId = "lan", VirtualIp = address } } };
}
