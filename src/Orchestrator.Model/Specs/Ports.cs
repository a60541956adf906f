using System.Globalization;

namespace Orchestrator.Model.Specs;

/// <summary>Rules for published ports. An ingress port belongs to one service in the cluster. A port in host mode is
/// published only on the replica's node. Several services may use it, because the scheduler keeps them on different
/// nodes.</summary>
public static class Ports
{
    /// <summary>The addresses that stand for all those of one family.</summary>
    public const string AllIpv4 = "0.0.0.0", AllIpv6 = "::";

    /// <summary>Returns the single address of the nodes at which a port is published, or an empty text.</summary>
    public static string AddressOf(PortSpec port) => port.HostIp is AllIpv4 or AllIpv6 ? "" : port.HostIp;

    /// <summary>Returns the published port as text, such as "8080/tcp".</summary>
    public static string Name(PortSpec port) =>
        string.Create(CultureInfo.InvariantCulture, $"{port.Published}/{Name(port.Protocol)}");

    /// <summary>Returns the protocol as text, such as "tcp". A protocol of a later release is shown as a number, so
    /// that it is not confused with a known one.</summary>
    public static string Name(Protocol protocol) => protocol switch
    {
        Protocol.Tcp => "tcp",
        Protocol.Udp => "udp",
        Protocol.Sctp => "sctp",
        _ => ((int)protocol).ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>Returns whether the two ports cannot be published on the same node. A node has one list of
    /// clients for a port, whichever address they call.</summary>
    public static bool Overlap(PortSpec a, PortSpec b) =>
        a.Published != 0 && a.Published == b.Published && a.Protocol == b.Protocol
        && (AddressOf(a).Length == 0 || AddressOf(b).Length == 0 || a.HostIp == b.HostIp || !a.Allow.Equals(b.Allow));

    /// <summary>Returns whether the two ports cannot be published in the same cluster. Two services may publish the
    /// same port in host mode, because their replicas can be on different nodes.</summary>
    public static bool Clash(PortSpec a, PortSpec b, bool sameService) =>
        Overlap(a, b) && (sameService || a.Mode == PortMode.Ingress || b.Mode == PortMode.Ingress);
}
