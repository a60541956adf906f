using System.Net.Sockets;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Computes the ports whose connections are not sent to containers, even if a service or container publishes
/// these ports. They are the ports of the cluster itself, and those on which programs of this machine listen.</summary>
internal static class MachinePorts
{
    /// <summary>
    /// The names of two nftables sets with the ports that belong to this machine and not to services. The first is for
    /// ports on all addresses, the second for ports on one address.
    /// </summary>
    public const string Set = "machine_ports", AddressSet = "machine_address_ports";

    // The kernel assigns ports from this one on (ephemeral ports) to programs that do not choose a port. A UDP socket
    // with such a port probably exists only for a moment.
    private const int FirstPassing = 32_768;

    /// <param name="cluster">The ports that the cluster itself needs.</param>
    /// <param name="programs">The sockets on which programs listen in the machine's own network namespace.</param>
    /// <param name="published">The published ports, as <see cref="Name"/> writes them. Other ports need no
    /// rule.</param>
    /// <param name="ipv6">True for the IPv6 table.</param>
    public static Rules Of(ClusterPorts cluster, IEnumerable<Listener> programs, IReadOnlySet<string> published, bool ipv6)
    {
        var elements = cluster.All.ToDictionary(p => new Element(Set, Name(p.Protocol, p.Port)), _ => "");
        foreach (var program in programs)
            if (published.Contains(NameOf(program)) && ElementOf(program, ipv6) is { } element)
                elements[element] = "";
        return new(Rules.None.Routes, elements);
    }

    /// <summary>
    /// Returns whether a socket probably exists only for a moment, to send a request by UDP. Such sockets are ignored.
    /// Name servers open them all the time, and changing the rules for each of them would cost too much.
    /// </summary>
    public static bool IsPassing(Listener program, Lazy<IReadOnlySet<string>> published) =>
        program is { IsUdp: true, Port: >= FirstPassing, Inode: not 0 } && !published.Value.Contains(NameOf(program));

    /// <summary>Returns a port in the form that the nftables maps of published ports use, such as "tcp .
    /// 8080".</summary>
    public static string Name(Protocol protocol, int port) => $"{Ports.Name(protocol)} . {port}";

    private static string NameOf(Listener program) => Name(ProtocolOf(program), program.Port);

    public static Protocol ProtocolOf(Listener program) => program.Protocol switch
    {
        PortProtocol.Udp => Protocol.Udp,
        PortProtocol.Sctp => Protocol.Sctp,
        _ => Protocol.Tcp,
    };

    private static Element? ElementOf(Listener program, bool ipv6)
    {
        if (program.IsAny)
            return program.IsOnAll(ipv6) ? new Element(Set, NameOf(program)) : null;
        return program.Address.AddressFamily == AddressFamily.InterNetworkV6 == ipv6 ? new Element(AddressSet, $"{program.Address} . {NameOf(program)}") : null;
    }
}
