using System.Net;

namespace Orchestrator.Agent.Endpoints;

/// <summary>The differences between the nftables tables for IPv4 and IPv6. All other rules are the same, because each
/// container's IPv6 address is a prefix followed by its IPv4 address.</summary>
/// <param name="Name">The keyword of the version in nft's syntax.</param>
/// <param name="AddressLength">The length of an address in bytes.</param>
internal sealed record IpVersion(string Name, int AddressLength)
{
    public static readonly IpVersion Four = new("ip", 4), Six = new("ip6", 16);

    public bool IsSix => this == Six;

    /// <summary>
    /// Excludes the IPv6 loopback and link-local addresses from the rules that send published ports to backends. The
    /// kernel accepts no answers to ::1 from elsewhere, and does not forward packets from link-local addresses. The
    /// agent accepts connections to these addresses instead (<see cref="Ipv6Ports"/>).
    /// </summary>
    public string PassBy => IsSix ? "ip6 daddr { ::1, fe80::/10 } return" : "";

    /// <summary>Refuses SCTP connections by the ICMP message "protocol unreachable". An SCTP client then gives up at
    /// once, but it ignores "port unreachable". ICMPv6 has no such message, so IPv6 clients try again until they time
    /// out.</summary>
    public string RefuseSctp => IsSix ? "" : "meta l4proto sctp reject with icmp type prot-unreachable";

    /// <summary>Returns a mask that keeps the network part of an address.</summary>
    /// <param name="length">The length of the IPv4 prefix.</param>
    public string Mask(int length) => Bits(byte.MaxValue, -1 << (32 - length));

    /// <summary>Returns an address that has this last byte and is otherwise 0. With 255 it is a mask for the last byte.
    /// Rules use both to recognize the addresses of nodes, which end in 1.</summary>
    public string Last(byte value) => Bits(0, value);

    private string Bits(byte before, int last)
    {
        var bytes = new byte[AddressLength];
        bytes.AsSpan().Fill(before);
        BitConverter.TryWriteBytes(bytes.AsSpan(AddressLength - 4), IPAddress.HostToNetworkOrder(last));
        return new IPAddress(bytes).ToString();
    }
}
