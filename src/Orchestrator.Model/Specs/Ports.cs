using System.Globalization;

namespace Orchestrator.Model.Specs;

/// <summary>Rules for published ports. An ingress port belongs to one service in the cluster. A port in host mode is
/// published only on the replica's node. Several services may use it, because the scheduler keeps them on different
/// nodes.</summary>
public static class Ports
{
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

    /// <summary>Returns whether the two ports cannot be published on the same node. An empty address means all
    /// addresses of the node.</summary>
    public static bool Overlap(PortSpec a, PortSpec b) =>
        a.Published != 0 && a.Published == b.Published && a.Protocol == b.Protocol
        && (a.HostIp.Length == 0 || b.HostIp.Length == 0 || a.HostIp == b.HostIp);

    /// <summary>Returns whether the two ports cannot be published in the same cluster. Two services may publish the
    /// same port in host mode, because their replicas can be on different nodes.</summary>
    public static bool Clash(PortSpec a, PortSpec b, bool sameService) =>
        Overlap(a, b) && (sameService || a.Mode == PortMode.Ingress || b.Mode == PortMode.Ingress);
}
