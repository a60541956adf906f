using System.Net;
using Orchestrator.Model;

namespace Orchestrator.Agent.Networking;

/// <summary>Another worker, with its own address and that of one of its containers in a network.</summary>
internal sealed record OverlayPath(Peer Peer, IPAddress Gateway, IPAddress Container)
{
    /// <summary>Returns one path to each of the peers that have backends.</summary>
    /// <param name="findGateway">Gets the id of a network and the number of a node. It returns null if this node has
    /// no plain VXLAN to that one there.</param>
    public static IEnumerable<OverlayPath> To(
        IEnumerable<Peer> peers, IEnumerable<ServiceEndpoint> endpoints, Func<string, int, IPAddress?> findGateway)
    {
        var backends = endpoints.SelectMany(endpoint => endpoint.Networks)
            .SelectMany(network => network.Backends, (network, backend) => (network.NetworkId, Backend: backend))
            .ToLookup(each => each.Backend.NodeId);
        return peers.Where(peer => IPAddress.TryParse(peer.Address, out _)).SelectMany(peer => (
            from each in backends[peer.NodeId]
            let gateway = findGateway(each.NetworkId, peer.Number)
            where gateway is not null
            select new OverlayPath(peer, gateway, IPAddress.Parse(each.Backend.Address))).Take(1));
    }
}
