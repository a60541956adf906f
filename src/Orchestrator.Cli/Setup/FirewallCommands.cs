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

    /// <summary>Returns the commands for a cluster with wireguard=on. Its ports accept any sender, because the address
    /// of a worker at home changes. Raft stays open to the other machines only.</summary>
    public static IEnumerable<string> ForTunnel(
        string firewall, Node? node, bool isServer, IReadOnlyList<string> peers)
    {
        string[] ports =
        [
            .. node is { Description.OutboundOnly: false } ? [$"{WireGuard}/udp"] : Array.Empty<string>(),
            .. isServer ? [$"{Api}/tcp"] : Array.Empty<string>(),
        ];
        IEnumerable<string> open = firewall switch
        {
            "ufw" =>
            [
                .. ports.Select(port => $"ufw allow {port}"), "ufw allow in on orc-wg", "ufw route allow in on orc-wg",
            ],
            "firewalld" =>
            [
                .. ports.Select(port => $"firewall-cmd --permanent --add-port={port}"),
                "firewall-cmd --permanent --zone=trusted --add-interface=orc+",
            ],
            _ => [.. ports.Select(port => $"{port[^3..]} dport {port[..^4]} accept"), "iifname \"orc-wg\" accept"],
        };
        return open.Concat(For(firewall, node: null, isServer, peers));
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
