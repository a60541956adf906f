using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;

namespace Orchestrator.Agent.Networking;

/// <summary>The addresses at which another worker answers pings if its containers can be reached.</summary>
/// <param name="Gateway">The address of the worker itself, in WireGuard or in a network of containers.</param>
/// <param name="Container">The address of one of its backends, or null if it has none.</param>
internal sealed record PeerPath(Peer Peer, IPAddress Gateway, IPAddress? Container)
{
    /// <summary>Returns one path to each peer that has a network in common with this node.</summary>
    /// <param name="networks">The networks of this node.</param>
    public static IEnumerable<PeerPath> To(
        IEnumerable<Peer> peers, IEnumerable<ServiceEndpoint> endpoints, IReadOnlyList<ClusterNetwork> networks,
        bool inTunnel)
    {
        var known = networks.ToDictionary(network => network.Id);
        // A ping into a network that this node lacks would leave by the default route, outside the tunnel.
        var backends = endpoints.SelectMany(endpoint => endpoint.Networks)
            .Where(network => known.ContainsKey(network.NetworkId))
            .SelectMany(network => network.Backends, (network, backend) => (network.NetworkId, Backend: backend))
            .ToLookup(each => each.Backend.NodeId);
        PeerPath? Through(Peer peer, ClusterNetwork network, Backend? backend) =>
            (inTunnel ? NodeNumber.TunnelAddress(peer.Number) : FindGateway(network, peer)) is { } gateway
                ? new PeerPath(peer, gateway, backend is null ? null : IPAddress.Parse(backend.Address)) : null;
        return peers.SelectMany(peer => backends[peer.NodeId]
            .Select(each => Through(peer, known[each.NetworkId], each.Backend))
            .Concat(networks.Select(network => Through(peer, network, null))).OfType<PeerPath>().Take(1));
    }

    private static IPAddress? FindGateway(ClusterNetwork network, Peer peer) =>
        Addressing.PartOf(network, peer.Number)?.Gateway;
}
