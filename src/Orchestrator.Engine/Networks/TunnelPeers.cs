using System.Net;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Engine.Networks;

/// <summary>Decides how WireGuard reaches each other node.</summary>
internal static class TunnelPeers
{
    /// <summary>Routers forget an unused UDP mapping after half a minute, and some even sooner.</summary>
    private const int KeepaliveSeconds = 10;

    public static IReadOnlyList<WireGuardPeer> Of(NetworkPlan plan)
    {
        var peers = plan.Peers.Where(peer => peer.TunnelKey is not null).ToList();
        if (plan.FullTunnel is not { IsOutboundOnly: true } own)
            return peers.ConvertAll(peer => To(peer, [peer]) with { KeepaliveSeconds = KeepaliveTo(plan, peer) });
        var relayed = peers.FindAll(peer => peer.IsOutboundOnly);
        return
        [
            .. from peer in peers
            where !peer.IsOutboundOnly
            let direct = To(peer, peer.Number == own.Relay ? [peer, .. relayed] : [peer])
            select direct with { KeepaliveSeconds = KeepaliveSeconds },
        ];
    }

    // Two nodes that open a session at the same moment both fail, and must try again later. So one keeps it open.
    private static int KeepaliveTo(NetworkPlan plan, NetworkPeer peer) =>
        plan.FullTunnel is not null && !peer.IsOutboundOnly && plan.Number > peer.Number ? 2 * KeepaliveSeconds : 0;

    // An outbound-only node gets no endpoint, because that would replace the one that WireGuard has learned.
    private static WireGuardPeer To(NetworkPeer peer, IEnumerable<NetworkPeer> behind) => new WireGuardPeer(
        peer.TunnelKey!, peer.IsOutboundOnly ? null : new IPEndPoint(peer.Address, Tunnel.Port),
        [.. behind.Select(node => NodeNumber.TunnelAddress(node.Number))]);
}
