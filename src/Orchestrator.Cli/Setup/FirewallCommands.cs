using Orchestrator.Model;
using Orchestrator.Model.Endpoints;

namespace Orchestrator.Cli.Setup;

/// <summary>Writes the commands that open a machine's ports to the other machines of its cluster.</summary>
internal static class FirewallCommands
{
    private const int WireGuard = 4788, Images = 4602, Api = 4600, Raft = 4601;

    /// <param name="firewall">"ufw" or "firewalld". Any other firewall gets rules of nftables.</param>
    /// <param name="node">The machine's node, or null if it runs no containers.</param>
    /// <param name="isServer">True if the machine is a server.</param>
    /// <param name="peers">The addresses of the other machines.</param>
    public static IEnumerable<string> For(string firewall, Node? node, bool isServer, IReadOnlyList<string> peers)
    {
        var vxlan = node?.Description.DataPort is > 0 and var port ? port : ClusterPorts.Vxlan;
        (string Protocol, int Port)[] ofWorker =
            node is null ? [] : [("udp", vxlan), ("udp", WireGuard), ("tcp", Images)];
        (string Protocol, int Port)[] ofServer = isServer ? [("tcp", Api), ("tcp", Raft)] : [];
        var ports = ofWorker.Concat(ofServer).ToLookup(each => each.Protocol, each => each.Port);
        return firewall switch
        {
            "ufw" => peers.SelectMany(peer => ports.Select(
                open => $"ufw allow from {peer} to any port {string.Join(',', open)} proto {open.Key}")),
            "firewalld" => ForFirewalld(ports, peers),
            _ => ports.Select(open => $"ip saddr {{ {string.Join(", ", peers)} }} "
                + $"{open.Key} dport {{ {string.Join(", ", open)} }} accept"),
        };
    }

    private static IEnumerable<string> ForFirewalld(ILookup<string, int> ports, IReadOnlyList<string> peers) =>
    [
        .. from peer in peers
        from open in ports
        from port in open
        select $"firewall-cmd --permanent --add-rich-rule='rule family=ipv4 source address={peer} "
            + $"port port={port} protocol={open.Key} accept'",
        "firewall-cmd --reload",
    ];
}
