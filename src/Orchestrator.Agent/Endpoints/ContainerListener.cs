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

    /// <exception cref="SocketException">No port is free.</exception>
    /// <exception cref="IOException">The namespace is gone, or the kernel refused the rules.</exception>
    public static void Open(DnsListener listener, string netnsPath) => Namespaces.InNetwork(netnsPath, () =>
    {
        listener.Open();
        using var nftables = new Nftables();
        if (!IsIsolated())
            return nftables.Run(Rules(listener.UdpPort, listener.TcpPort));
        var answer = nftables.Run(NatRules(listener.UdpPort, listener.TcpPort));
        // A program that keeps its socket would go on asking the port of an earlier agent.
        using var connections = new ConntrackSocket();
        connections.DeleteUdpAnsweredBy(Attachment.InnerDnsServer);
        return answer;
    });

    // These files belong to the root of the user namespace that owns the network.
    private static bool IsIsolated() => FileSystem.Status("/proc/thread-self/net/dev") is { Uid: not 0 };

    // In a user namespace, new kernels change ports only by NAT.
    private static string NatRules(int udp, int tcp) => $$"""
        add table ip {{Table}}
        delete table ip {{Table}}
        table ip {{Table}} {
          chain questions {
            type nat hook output priority -100;
            ip daddr != {{Attachment.InnerDnsServer}} accept
            udp dport 53 dnat to {{Attachment.InnerDnsServer}}:{{udp}}
            tcp dport 53 dnat to {{Attachment.InnerDnsServer}}:{{tcp}}
          }
        }

        """;

    // The container's own programs may use port 53, so the agent listens on other ports, and these rules rewrite the
    // port. The rules do not use NAT, because that needs connection tracking, which would slow down all traffic of the
    // container. If a program in the container turns on connection tracking, this must match answers with queries. So
    // it must see port 53 in both directions.
    internal static string Rules(int udp, int tcp) => $$"""
        add table ip {{Table}}
        delete table ip {{Table}}
        table ip {{Table}} {
          chain questions {
            type filter hook output priority 300;
            ip daddr != {{Attachment.InnerDnsServer}} accept
            udp dport 53 udp dport set {{udp}}
            tcp dport 53 tcp dport set {{tcp}}
          }
          chain answers {
            type filter hook output priority -300;
            ip saddr != {{Attachment.InnerDnsServer}} accept
            udp sport {{udp}} udp sport set 53
            tcp sport {{tcp}} tcp sport set 53
          }
        }

        """;
}
