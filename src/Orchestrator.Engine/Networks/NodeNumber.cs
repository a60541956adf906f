using System.Net;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Engine.Networks;

/// <summary>Derives a node's addresses, firewall marks and routing tables from its number, which the leader has
/// assigned. So nodes need not tell each other these values. The table in this folder's README lists them.</summary>
public static class NodeNumber
{
    /// <summary>The smallest number of a node. In a /16 network, the number is the third byte of the node's addresses.
    /// Addresses with a smaller third byte are virtual IPs.</summary>
    public const int First = 16;

    /// <summary>The largest number that fits into one byte.</summary>
    public const int LastOfOneByte = 255;

    /// <summary>The largest number of a node. It has 13 bits, because firewall marks and link-local addresses have no
    /// room for more.</summary>
    public const int Last = 8191;

    /// <summary>The bits of a firewall mark that contain a node's number.</summary>
    public const uint MarkMask = 0xFF00_1F00;

    /// <summary>The range of the nodes' addresses in the WireGuard tunnel. They are link-local, so they cannot conflict
    /// with other addresses that the machine can reach.</summary>
    public const string TunnelRange = "169.254.79.0-169.254.110.255";

    private const int FirstTable = 7900, FirstTunnelByte = 79, FirstLinkByte = 128;

    /// <summary>Returns the MAC address of the node's VXLAN device for a network.</summary>
    public static MacAddress Mac(uint vni, int number) =>
        new(0x0E58_0000_0000UL + ((ulong)(number >> 8) << 32) | ((ulong)(vni & 0xFFFFFF) << 8) | (byte)number);

    /// <summary>Returns those bits of <see cref="Mac"/> that are different for each node but the same in each network.
    /// By them, the firewall recognizes the node that sent a packet. The mask for them is 00:ff:00:00:00:ff.</summary>
    public static string MacBits(int number) => $"00:{0x58 + (number >> 8):x2}:00:00:00:{number & 0xFF:x2}";

    /// <summary>Returns the firewall mark of answers that must leave the cluster through this node, because it has
    /// forwarded the request. Packets without a mark are routed normally.</summary>
    public static uint Mark(int number) => ((uint)(number & 0xFF) << 24) | ((uint)(number >> 8) << 8);

    /// <summary>Returns the number of the routing table for answers that must leave the cluster through this node. They
    /// have its <see cref="Mark"/>.</summary>
    public static int Table(int number) => FirstTable + number;

    /// <summary>Returns the connection tracking zone for requests from outside the cluster that the node has forwarded.
    /// The zone shows that the answers must return through that node.</summary>
    public static int Zone(int number) => number;

    /// <summary>Returns the node's address in the WireGuard tunnel.</summary>
    public static IPAddress TunnelAddress(int number) => LinkLocal(FirstTunnelByte, number);

    public static bool IsTunnelAddress(IPAddress address) =>
        address.GetAddressBytes() is [169, 254, >= FirstTunnelByte and <= FirstTunnelByte + (Last >> 8), _];

    /// <summary>Returns the node's link-local address. It uses this address in networks where it has no addresses of
    /// the subnet, because it runs no containers there.</summary>
    public static IPAddress LinkAddress(int number) => LinkLocal(FirstLinkByte, number);

    /// <summary>Returns whether the address is one that <see cref="LinkAddress"/> gives to nodes.</summary>
    public static bool IsLinkAddress(IPAddress address) =>
        address.GetAddressBytes() is [169, 254, >= FirstLinkByte and <= FirstLinkByte + (Last >> 8), _];

    /// <summary>Returns the addresses that always belong to the node in a /16 network: the /24 whose third byte is the
    /// node's number.</summary>
    public static IPNetwork Range(IPNetwork subnet, int number)
    {
        var bytes = subnet.BaseAddress.GetAddressBytes();
        return new IPNetwork(new IPAddress([bytes[0], bytes[1], (byte)number, 0]), 24);
    }

    private static IPAddress LinkLocal(int firstByte, int number) =>
        new([169, 254, (byte)(firstByte + (number >> 8)), (byte)number]);
}
