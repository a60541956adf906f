using System.Net;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Model;
using Orchestrator.Model.Egress;

namespace Orchestrator.Agent.Networking;

/// <summary>Reads the addresses in the spec of a replica.</summary>
internal static class ReplicaAddresses
{
    /// <summary>Returns the name servers that the compose file sets for names outside the cluster. If the list is
    /// empty, the agent asks the machine's own name servers.</summary>
    public static IReadOnlyList<IPAddress> NameServers(Assignment replica) =>
    [
        .. replica.Spec.Container.Dns.Select(d => IPAddress.TryParse(d, out var address) ? address : null)
            .OfType<IPAddress>().Where(server => MayAsk(replica.Spec, server)),
    ];

    // A name server decides which addresses a name opens, so a stack must not choose one outside its owner's list.
    private static bool MayAsk(ServiceSpec spec, IPAddress server) =>
        spec.DemandedEgress is not { } demanded || EgressLists.AllowsNameServer(demanded, server.ToString());

    /// <summary>
    /// Returns the ports that the replica publishes only on this node (`mode: host`). They lead to
    /// <paramref name="address"/>, the container's address in a network through which answers can reach clients outside
    /// the cluster.
    /// </summary>
    public static IEnumerable<HostPort> HostPorts(Assignment replica, IPAddress? address) =>
        address is null ? [] :
        from port in replica.Spec.Ports
        where port.Mode == PortMode.Host && port.Published > 0
        select HostPort.Of(port, address);
}
