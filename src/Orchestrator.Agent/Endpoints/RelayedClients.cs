using System.Net;
using System.Security.Cryptography;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Chooses the IPv4 address that a container sees for an IPv6 client. It must not be a private one, because
/// mail servers and proxies trust those. The agent connects from a loopback address, which the kernel translates.
/// </summary>
internal static class RelayedClients
{
    private const string Loopback = "127.111.115";

    // RFC 7526 has retired this network of the 6to4 relays, so nobody has it. Libraries count the other reserved ones,
    // such as 240.0.0.0/4, as private.
    private const string Shown = "192.88.99";

    /// <summary>A client keeps its address on all nodes. A machine can use any address of its /64.</summary>
    public static IPAddress SourceOf(IPAddress client) => IPAddress.IsLoopback(client) ? IPAddress.Loopback
        : IPAddress.Parse($"{Loopback}.{(SHA256.HashData(client.GetAddressBytes().AsSpan(0, 8))[0] % 254) + 1}");

    /// <summary>Returns the rules for the backends whose answers come back through this machine.</summary>
    public static string Rules(IpVersion ip) => ip.IsSix ? "" : $"{Rule("kept_sources")}\n    {Rule("kept_clients")}";

    private static string Rule(string backends) => $"ip saddr {Loopback}.0/24 ip daddr . meta l4proto . th dport "
        + $"@{backends} snat to ip saddr & 0.0.0.255 | {Shown}.0";
}
