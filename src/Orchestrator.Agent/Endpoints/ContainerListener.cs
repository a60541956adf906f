using System.Net;
using System.Net.Sockets;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Endpoints;

/// <summary>
/// Opens a <see cref="DnsListener"/> inside a container's network namespace. The machine's firewall does not block it
/// there, and no program of the machine uses its port.
/// </summary>
internal static class ContainerListener
{
    private const string Table = "orchestrator_dns";
    private const int DnsPort = 53;

    /// <exception cref="SocketException">No port is free.</exception>
    /// <exception cref="IOException">The namespace is gone, or the kernel refused the rules.</exception>
    public static void Open(DnsListener listener, string netnsPath) => Namespaces.InNetwork(netnsPath, () =>
    {
        listener.Open();
        var answer = Redirect(Table, Attachment.InnerDnsServer, DnsPorts(listener.UdpPort, listener.TcpPort));
        if (!IsIsolated())
            return answer;
        // A program that keeps its socket would go on asking the port of an earlier agent.
        using var connections = new ConntrackSocket();
        connections.DeleteUdpAnsweredBy(Attachment.InnerDnsServer);
        return answer;
    });

    /// <summary>Leads ports of a loopback address to the agent's sockets. The thread must be in the namespace.
    /// </summary>
    public static string Redirect(string table, IPAddress address, params Redirection[] ports)
    {
        using var nftables = new Nftables();
        return nftables.Run(IsIsolated() ? NatRules(table, address, ports) : Rules(table, address, ports));
    }

    internal static string Rules(int udp, int tcp) => Rules(Table, Attachment.InnerDnsServer, DnsPorts(udp, tcp));

    private static Redirection[] DnsPorts(int udp, int tcp) =>
        [new Redirection("udp", DnsPort, udp), new Redirection("tcp", DnsPort, tcp)];

    // These files belong to the root of the user namespace that owns the network.
    private static bool IsIsolated() => FileSystem.Status("/proc/thread-self/net/dev") is { Uid: not 0 };

    // In a user namespace, new kernels change ports only by NAT.
    private static string NatRules(string table, IPAddress address, Redirection[] ports) => $$"""
        add table ip {{table}}
        delete table ip {{table}}
        table ip {{table}} {
          chain questions {
            type nat hook output priority -100;
            ip daddr != {{address}} accept
            {{Lines(ports, p => $"{p.Protocol} dport {p.Asked} dnat to {address}:{p.Open}")}}
          }
        }

        """;

    // The container's own programs may use the same ports, so the agent listens on others, and these rules rewrite the
    // port. The rules do not use NAT, because that needs connection tracking, which would slow down all traffic of the
    // container. If a program in the container turns on connection tracking, this must match answers with queries. So
    // it must see the asked port in both directions.
    private static string Rules(string table, IPAddress address, Redirection[] ports) => $$"""
        add table ip {{table}}
        delete table ip {{table}}
        table ip {{table}} {
          chain questions {
            type filter hook output priority 300;
            ip daddr != {{address}} accept
            {{Lines(ports, p => $"{p.Protocol} dport {p.Asked} {p.Protocol} dport set {p.Open}")}}
          }
          chain answers {
            type filter hook output priority -300;
            ip saddr != {{address}} accept
            {{Lines(ports, p => $"{p.Protocol} sport {p.Open} {p.Protocol} sport set {p.Asked}")}}
          }
        }

        """;

    private static string Lines(Redirection[] ports, Func<Redirection, string> rule) =>
        string.Join("\n    ", ports.Select(rule));

    internal sealed record Redirection(string Protocol, int Asked, int Open);
}
