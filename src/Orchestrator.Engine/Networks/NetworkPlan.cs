using System.Net;
using System.Text.Json.Serialization;

namespace Orchestrator.Engine.Networks;

/// <summary>The directories that <see cref="NodeNetworks"/> uses.</summary>
/// <param name="DataDirectory">The directory of the file that records each container's addresses.</param>
/// <param name="RunDirectory">The directory for network namespaces. That of a container is at
/// RunDirectory/netns/ID.</param>
public sealed record NetworkOptions(string DataDirectory, string RunDirectory);

/// <summary>The networks that this machine must set up, and the other nodes in them.</summary>
/// <param name="Number">This node's number.</param>
/// <param name="UnderlayAddress">The address of this machine to which other nodes send the containers' traffic, as
/// VXLAN packets.</param>
/// <param name="Networks">The networks.</param>
/// <param name="Peers">The other nodes.</param>
public sealed record NetworkPlan(
    [property: JsonPropertyName("Block")] int Number, IPAddress UnderlayAddress, IReadOnlyList<ClusterNetwork> Networks,
    IReadOnlyList<NetworkPeer> Peers)
{
    /// <summary>Returns this node's number in the network. In a network that exists only on this machine, the number
    /// is always the same. So its addresses do not change when the machine joins a cluster.</summary>
    internal int NumberIn(ClusterNetwork network) => network.IsLocal ? NodeNumber.First : Number;

    internal IEnumerable<(NetworkPeer Peer, NodePart Part)> PeersIn(ClusterNetwork network) =>
        from peer in network.IsLocal ? [] : Peers
        let part = Addressing.PartOf(network, peer.Number)
        where part is not null && (!network.Encrypted || peer.TunnelKey is not null)
        select (peer, part);

    internal NodePart OwnPart(ClusterNetwork network) =>
        Addressing.PartOf(network, NumberIn(network))
            ?? throw new InvalidOperationException($"network {network.Id}: this node has no part of it");

    /// <summary>The UDP port on which this machine receives VXLAN packets.</summary>
    public ushort DataPort { get; init => field = OverlayDevices.PortOrDefault(value); } = OverlayDevices.VxlanPort;

    /// <summary>The MTU of the interface through which packets leave if the machine is behind NAT, or 0.</summary>
    public int Mtu { get; init; }

    /// <summary>The ports that no container may reach, such as those of the cluster's servers. Null in records of
    /// earlier releases.</summary>
    public IReadOnlyList<ClosedPort>? Closed { get; init; }

    /// <summary>Null unless all traffic between the nodes goes through WireGuard.</summary>
    public FullTunnel? FullTunnel { get; init; }
}

/// <summary>A TCP port that containers must not reach at this address. The port is also closed on all addresses of this
/// machine.</summary>
public sealed record ClosedPort(IPAddress Address, int Port);

/// <summary>A network of the cluster, or the machine's own network.</summary>
/// <param name="Id">The id of the network.</param>
/// <param name="Vni">The VXLAN identifier, which distinguishes the networks in packets between nodes.</param>
/// <param name="Subnet">The IPv4 subnet: a /16, or a smaller one with <see cref="Ranges"/>. The first sixteenth of a
/// /16 is for virtual IPs.</param>
/// <param name="Internal">True if containers cannot reach addresses outside the cluster through this network.</param>
/// <param name="IsLocal">True for a network that exists only on this machine.</param>
public sealed record ClusterNetwork(string Id, uint Vni, IPNetwork Subnet, bool Internal, bool IsLocal = false)
{
    private ILookup<int, IPNetwork>? _byNode;

    /// <summary>The address ranges of each node. The first range of a node contains its gateway. Null means a /16
    /// subnet, in which the node's number is the third byte of its addresses.</summary>
    public IReadOnlyList<NodeRange>? Ranges
    {
        get;
        // Also reset the index that finds the ranges of a node. If `with` copies this record, the copy would otherwise
        // find the old ranges.
        init => (field, _byNode) = (value, null);
    }

    /// <summary>True if a node gets a range only when it runs containers in the network.</summary>
    public bool OnDemand { get; init; }

    /// <summary>The range of virtual IPs. Null means the first sixteenth of the subnet.</summary>
    public IPNetwork? VirtualIps { get; init; }

    /// <summary>Virtual IPs that users chose in compose files and that are outside <see cref="VirtualIps"/>. No
    /// container gets such an address.</summary>
    public IReadOnlyList<IPAddress>? ChosenVirtualIps { get; init; }

    /// <summary>The range for automatic addresses in a network of this machine. Null means the whole subnet.</summary>
    public IPNetwork? Pool { get; init; }

    /// <summary>The prefix of the network's IPv6 addresses (<see cref="Networks.Ipv6"/>). Null means that the network
    /// has no IPv6.</summary>
    public IPNetwork? Ipv6 { get; init; }

    /// <summary>True if traffic between nodes is encrypted. Only nodes with a <see cref="NetworkPeer.TunnelKey"/> can
    /// use such a network.</summary>
    public bool Encrypted { get; init; }

    /// <summary>True if its containers reach only each other. Those of an internal network also reach their machine.
    /// </summary>
    public bool Closed { get; init; }

    /// <summary>The largest MTU of containers in a network of this machine. Null means that of the machine.</summary>
    public int? MtuLimit { get; init; }

    public bool Equals(ClusterNetwork? other) => other is not null
        && (Id, Vni, Subnet, Internal, IsLocal, VirtualIps, Encrypted, Ipv6)
            == (other.Id, other.Vni, other.Subnet, other.Internal, other.IsLocal, other.VirtualIps, other.Encrypted, other.Ipv6)
        && (OnDemand, Pool, MtuLimit, Closed) == (other.OnDemand, other.Pool, other.MtuLimit, other.Closed)
        && (Ranges ?? []).SequenceEqual(other.Ranges ?? [])
        && (ChosenVirtualIps ?? []).SequenceEqual(other.ChosenVirtualIps ?? []);

    public override int GetHashCode() => HashCode.Combine(Id, Vni);

    /// <summary>Returns the ranges of the node with this number. The first call builds an index. A plan needs the
    /// ranges of every node, and searching the whole list for each of them would be slow.</summary>
    internal IReadOnlyList<IPNetwork> RangesOf(int number) =>
        (_byNode ??= (Ranges ?? []).ToLookup(r => r.Number, r => r.Addresses))[number].ToList();
}

/// <summary>Addresses of a network that belong to the node with this number.</summary>
public sealed record NodeRange([property: JsonPropertyName("Block")] int Number, IPNetwork Addresses);

/// <summary>A network to which a container will be connected.</summary>
/// <param name="NetworkId">The id of the network.</param>
/// <param name="GatewayPriority">The container's default route uses the network with the highest priority, or the first
/// of several equal ones. Internal networks are ignored.</param>
/// <param name="InterfaceName">The name of the interface in the container. If it is empty, the interface gets the first
/// free name of eth0, eth1 and so on.</param>
public sealed record NetworkJoin(string NetworkId, int GatewayPriority = 0, string InterfaceName = "")
{
    /// <summary>The address that the user has chosen, on a network of this machine alone.</summary>
    public IPAddress? Address { get; init; }
}

/// <summary>Another node of the cluster.</summary>
/// <param name="Address">The address to which this machine sends VXLAN packets for the node.</param>
/// <param name="Number">The node's number.</param>
/// <param name="Mtu">The MTU of the node's network interface, or 0 if it is unknown.</param>
public sealed record NetworkPeer(IPAddress Address, [property: JsonPropertyName("Block")] int Number, int Mtu = 0)
{
    /// <summary>The UDP port on which the node receives VXLAN packets.</summary>
    public ushort DataPort { get; init => field = OverlayDevices.PortOrDefault(value); } = OverlayDevices.VxlanPort;

    /// <summary>The addresses from which programs of the node itself send requests. They are missing in records of
    /// earlier releases. The containers of such a node answer clients outside the cluster directly, and not through the
    /// node that has forwarded the request.</summary>
    public IReadOnlyList<IPAddress>? OwnAddresses { get; init; }

    /// <summary>The node's public WireGuard key. Null means that the node cannot use encrypted networks.</summary>
    public string? TunnelKey { get; init; }

    /// <summary>True if the node cannot be reached at <see cref="Address"/>, so it must open the tunnel.</summary>
    public bool IsOutboundOnly { get; init; }
}

/// <summary>A network as it is set up on this machine.</summary>
/// <param name="Network">The network.</param>
/// <param name="Part">The addresses of this node in the network.</param>
/// <param name="Device">The VXLAN device, which has the gateway address.</param>
public sealed record LocalNetwork(ClusterNetwork Network, NodePart Part, string Device)
{
    /// <summary>This node's address in the network. Containers use it as gateway and DNS server.</summary>
    public IPAddress Gateway { get; } = Part.Gateway;

    /// <summary>The addresses of containers on other nodes whose answers return through this node, if it has forwarded
    /// the request. Requests to them can therefore keep the client's address as the source, so that the containers see
    /// it.</summary>
    public IReadOnlyList<IPNetwork> Returning { get; init; } = [];

    /// <summary>
    /// The other nodes' own addresses. Such a node may send a request to this one, which then chooses a container on
    /// the other node. That container would answer the other node directly, from an unexpected address. So these
    /// requests get this node's address as the source.
    /// </summary>
    public IReadOnlyList<IPAddress> Nodes { get; init; } = [];

    public bool Equals(LocalNetwork? other) => other is not null && (Network, Part, Device) == (other.Network, other.Part, other.Device)
        && Returning.SequenceEqual(other.Returning) && Nodes.SequenceEqual(other.Nodes);

    public override int GetHashCode() => Network.GetHashCode();
}

/// <summary>The network namespace and the addresses of a container.</summary>
/// <param name="ContainerId">The id of the container.</param>
/// <param name="NetnsPath">The path of its network namespace.</param>
/// <param name="Addresses">The container's address in each network, by network id, in the order of the
/// interfaces.</param>
/// <param name="Gateway">The gateway of the first network, or null if the container has no network.</param>
public sealed record Attachment(
    string ContainerId, string NetnsPath, IReadOnlyDictionary<string, IPAddress> Addresses, IPAddress? Gateway)
{
    /// <summary>The address at which containers reach the cluster's DNS server. It is the same as in Docker.</summary>
    public static readonly IPAddress InnerDnsServer = IPAddress.Parse("127.0.0.11");

    /// <summary>The container's name server, or null if it has no network.</summary>
    public IPAddress? DnsServer => Gateway is null ? null : InnerDnsServer;

    /// <summary>The container's address in the network of its default route. Answers to clients outside the cluster
    /// leave from this address. Without a default route, it is the first address. Null if the container has no
    /// network.</summary>
    public IPAddress? Outward { get; init; }
}
