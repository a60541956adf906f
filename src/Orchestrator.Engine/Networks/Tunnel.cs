using System.Net;
using System.Security.Cryptography;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Engine.Networks;

/// <summary>Manages the WireGuard device that carries the VXLAN packets of encrypted networks between nodes. The
/// private key is created on this machine and exists only in the device, so it changes at each reboot.</summary>
internal static class Tunnel
{
    public const string Device = "orc-wg";

    /// <summary>The UDP port, which is the same on every node.</summary>
    public const ushort Port = 4788;

    /// <summary>The number of bytes that the tunnel adds to each packet. They are the IP and UDP headers, and
    /// WireGuard's own header and authentication tag.</summary>
    public const int Overhead = 60;

    /// <returns>This node's public key, or null if the machine has no WireGuard.</returns>
    public static string? EnsureKey(RouteSocket route)
    {
        if (route.FindLink(Device) is null && !route.AddWireGuard(Device))
            return null;
        using var wireguard = Open(route.FindLink(Device)!);
        try
        {
            if (wireguard.Read(Device).Key is null)
                wireguard.SetKey(Device, RandomNumberGenerator.GetBytes(32), Port);
            return wireguard.Read(Device).Key;
        }
        catch (IOException) when (wireguard is WireGuardProgram)
        {
            // A broken program must not keep the agent from looking after its containers.
            return null;
        }
    }

    /// <summary>Returns the address from which WireGuard has last heard each peer, by its address inside.</summary>
    public static Dictionary<IPAddress, IPAddress> Senders(RouteSocket route)
    {
        using var wireguard = route.FindLink(Device) is { } link ? Open(link) : null;
        return (wireguard?.Read(Device).Peers ?? []).Where(peer => peer is { Endpoint: not null, Inside.Count: 1 })
            .ToDictionary(peer => peer.Inside[0], peer => peer.Endpoint!.Address);
    }

    /// <summary>Sets up this node's encrypted tunnel to the other nodes of the plan. It accepts packets of at most
    /// <paramref name="mtu"/> bytes before encryption.</summary>
    public static void Ensure(NetworkPlan plan, RouteSocket route, int mtu)
    {
        var isUsed = plan.FullTunnel is not null || plan.Networks.Any(n => n.Encrypted);
        if (route.FindLink(Device) is not { } link || (!isUsed && !link.Up))
            return;
        if (isUsed)
            SetUp(route, link, new LinkAddress(link.Index, NodeNumber.TunnelAddress(plan.Number), PrefixOf(plan)), mtu);
        if (link.Kind != "tun" || EnsureKey(route) is not null)
            EnsurePeers(link, isUsed ? TunnelPeers.Of(plan) : []);
    }

    /// <summary>Returns the prefix length of the device's address. The subnet must contain the addresses of all other
    /// nodes, because the kernel adds a route for exactly this subnet.</summary>
    private static int PrefixOf(NetworkPlan plan) =>
        plan.Peers.Select(p => p.Number).Append(plan.Number).Max() > NodeNumber.LastOfOneByte ? 18 : 24;

    private static void SetUp(RouteSocket route, Link link, LinkAddress address, int mtu)
    {
        foreach (var old in route.Addresses().Where(a => a.Link == link.Index && a != address))
            route.DeleteAddress(old);
        route.AddAddress(address);
        // A relay sends packets back into the device from which they came.
        Sysctl.Put($"net/ipv4/conf/{Device}/send_redirects", "0");
        if (link.Mtu != mtu)
            route.SetMtu(link.Index, mtu);
        if (!link.Up)
            route.SetUp(link.Index);
    }

    private static IWireGuard Open(Link link) => link.Kind == "tun" ? new WireGuardProgram() : new WireGuardSocket();

    private static void EnsurePeers(Link link, IReadOnlyList<WireGuardPeer> wanted)
    {
        using var wireguard = Open(link);
        var found = wireguard.Read(Device).Peers.ToDictionary(peer => peer.Key);
        foreach (var old in found.Values.ExceptBy(wanted.Select(peer => peer.Key), peer => peer.Key))
            wireguard.Remove(Device, old);
        foreach (var peer in wanted.Where(peer => !found.TryGetValue(peer.Key, out var known) || !peer.IsMetBy(known)))
            wireguard.Put(Device, peer);
    }
}
