using System.Net;
using System.Net.Sockets;
using Orchestrator.Engine.Networks;
using Orchestrator.Engine.Nfs;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Networking;

/// <summary>Turns the leader's assignments into the plan that <see cref="NodeNetworks"/> carries out.</summary>
internal static class NetworkPlanner
{
    /// <summary>
    /// Lists the cluster's networks that this node can use. If a small network has no addresses left for this node, it
    /// is not in the list.
    /// </summary>
    public static IReadOnlyList<ClusterNetwork> NetworksOf(AssignedNetworks assigned, PlannedNode node)
    {
        var chosen = ChosenVirtualIps(assigned, assigned.Endpoints)
            .ToLookup(c => c.NetworkId, c => IPAddress.Parse(c.Address));
        return
        [
            .. assigned.Networks.Select(n => ToPlan(n, node.HasIpv6) with { ChosenVirtualIps = [.. chosen[n.Id]] })
                .Select(n => assigned.AllInTunnel ? n with { Encrypted = true } : n)
                .Where(n => Addressing.PartOf(n, node.Number) is not null && (!n.Encrypted || node.HasTunnel)),
        ];
    }

    /// <summary>Lists the networks for NFS with these ids, as far as this node can use them.</summary>
    public static IEnumerable<ClusterNetwork> NfsNetworksOf(
        AssignedNetworks assigned, PlannedNode node, IReadOnlySet<string> ids) =>
        from isEncrypted in (bool[])[false, true]
        where ids.Contains(NfsNetworks.IdOf(isEncrypted)) && node.Number > 0
        let network = NfsNetworks.Plan(isEncrypted, assigned.Peers.Select(peer => peer.Number).Append(node.Number))
        where node.HasTunnel || !(isEncrypted || assigned.AllInTunnel)
        select network with { Encrypted = isEncrypted || assigned.AllInTunnel };

    /// <summary>
    /// Lists the virtual IPs that users chose in a compose file and that are in the address range of containers. No
    /// container may get such an address.
    /// </summary>
    public static IReadOnlySet<(string NetworkId, string Address)> ChosenVirtualIps(
        AssignedNetworks assigned, IEnumerable<ServiceEndpoint> services) =>
        new SortedSet<(string, string)>(
            from service in services
            from network in service.Networks
            where assigned.SubnetOf(network.NetworkId) is { } subnet && subnet.Contains(network.VirtualIp)
                && !subnet.IsInVirtualRange(network.VirtualIp)
            select (network.NetworkId, network.VirtualIp));

    /// <summary>Computes which networks this machine must set up, and which other nodes are in them.
    /// <paramref name="networks"/> has the cluster's networks, and the network of this machine's own
    /// containers.</summary>
    public static NetworkPlan Plan(
        AssignedNetworks assigned, PlannedNode node, IReadOnlyList<ClusterNetwork> networks) =>
        new(node.Number, node.UnderlayAddress, networks, PeersOf(assigned))
        {
            DataPort = node.DataPort,
            Mtu = node.Mtu,
            FullTunnel = assigned.AllInTunnel ? node.FullTunnel : null,
            Closed =
            [
                .. assigned.ServerPorts.Select(p => ServerAddress.Parse(p)).OfType<IPEndPoint>()
                    .Select(p => new ClosedPort(p.Address, p.Port)),
            ],
        };

    /// <summary>Returns the address ranges of the nodes with these numbers, in each of this node's networks.</summary>
    public static IPNetwork[] RangesOf(IEnumerable<int> nodes, IEnumerable<LocalNetwork> networks) =>
    [
        .. from network in networks
            where !network.Network.IsLocal
            from node in nodes
            from range in Addressing.PartOf(network.Network, node)?.Ranges ?? []
            select range,
    ];

    private static ClusterNetwork ToPlan(Network network, bool hasIpv6)
    {
        var plan = new ClusterNetwork(network.Id, network.Vni, IPNetwork.Parse(network.Subnet), network.Internal)
        {
            Encrypted = network.Encrypted,
            Closed = network.Closed,
            Ipv6 = network.Ipv6Subnet.Length > 0 && hasIpv6 ? IPNetwork.Parse(network.Ipv6Subnet) : null,
        };
        var subnet = Subnet.Of(network);
        return subnet.IsWhole && !network.OnDemand ? plan : plan with
        {
            OnDemand = network.OnDemand,
            VirtualIps = IPNetwork.Parse(subnet.VirtualRange()),
            Ranges =
            [
                .. network.Shares
                    .Select(s => new NodeRange(s.NodeNumber, IPNetwork.Parse(subnet.ShareRange(s.Number)))),
            ],
        };
    }

    // Leave out peers (other nodes) with an invalid address, so that this node still gets its networks. A machine that
    // has joined twice may have two records with the same WireGuard key. The kernel accepts each key only once. So only
    // one record keeps it, if possible that of a node that is not lost.
    private static NetworkPeer[] PeersOf(AssignedNetworks assigned)
    {
        var owners = assigned.Peers.GroupBy(p => p.WireguardKey).ToDictionary(g => g.Key, g => g.MinBy(p => p.Lost)!);
        return [.. assigned.Peers.Select(p => ToPlan(p, owners[p.WireguardKey])).OfType<NetworkPeer>()];
    }

    /// <param name="peer">The node.</param>
    /// <param name="owner">The node that gets the WireGuard key if several nodes have the same one, because WireGuard
    /// accepts each key for one peer only. It may be <paramref name="peer"/> itself.</param>
    private static NetworkPeer? ToPlan(Peer peer, Peer owner) =>
        ParseAddress(peer.Address) is not { } address ? null : new NetworkPeer(address, peer.Number, peer.Mtu)
        {
            DataPort = (ushort)peer.DataPort,
            IsOutboundOnly = peer.OutboundOnly,
            OwnAddresses =
            [
                .. peer.OwnAddresses.Select(a => IPAddress.TryParse(a, out var own) ? own : null).OfType<IPAddress>(),
            ],
            TunnelKey = ReferenceEquals(owner, peer) && WireGuardPeer.IsKey(peer.WireguardKey)
                ? peer.WireguardKey : null,
        };

    private static IPAddress? ParseAddress(string text) =>
        IPAddress.TryParse(text, out var address) && address.AddressFamily == AddressFamily.InterNetwork
            ? address : null;
}
