namespace Orchestrator.Linux.Netlink;

/// <summary>The families of tables, with the kernel's numbers.</summary>
public enum NftablesFamily : byte
{
    None = 0,

    /// <summary>Both IPv4 and IPv6.</summary>
    Inet = 1,
    Ipv4 = 2,
    Netdev = 5,
    Ipv6 = 10,
}
