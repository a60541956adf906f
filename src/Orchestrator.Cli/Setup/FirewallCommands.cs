using Orchestrator.Model;
using Orchestrator.Model.Doctor;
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
    /// <param name="withRaft">False if none of them is a server.</param>
    public static IEnumerable<string> For(
        string firewall, Node? node, bool isServer, IReadOnlyList<string> peers, bool withRaft = true)
    {
        var vxlan = node?.Description.DataPort is > 0 and var port ? port : ClusterPorts.Vxlan;
        var images = node?.Description.ImagePort is > 0 and var own ? own : Images;
        (string Protocol, int Port)[] ofWorker =
            node is null ? [] : [("udp", vxlan), ("udp", WireGuard), ("tcp", images)];
        (string Protocol, int Port)[] ofServer = isServer ? [("tcp", Api), ("tcp", Raft)] : [];
        var ports = ofWorker.Concat(ofServer.Where(each => withRaft || each.Port != Raft))
            .ToLookup(each => each.Protocol, each => each.Port);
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
        string firewall, Node? node, bool isServer, IReadOnlyList<string> peers, bool withRaft = true)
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
                FirewallChecks.FirewalldForContainers,
            ],
            _ => [.. ports.Select(port => $"{port[^3..]} dport {port[..^4]} accept"), "iifname \"orc-wg\" accept"],
        };
        return open.Concat(For(firewall, node: null, isServer, peers, withRaft));
    }

    /// <summary>Returns what a worker needs beside the cluster's ports: the traffic of containers, and routes.
    /// </summary>
    public static IEnumerable<string> ForContainers(string firewall) => firewall switch
    {
        "ufw" => [.. FirewallChecks.UfwForContainers, .. FirewallChecks.UfwForRoutes],
        "firewalld" => [FirewallChecks.FirewalldForContainers, FirewallChecks.FirewalldForRoutes],
        _ => ["tcp dport { 80, 443 } accept", "udp dport 443 accept"],
    };

    private static IEnumerable<string> ForFirewalld(ILookup<string, int> ports, IReadOnlyList<string> peers) =>
    [
        .. from peer in peers
        from open in ports
        from port in open
        let family = peer.Contains(':') ? "ipv6" : "ipv4"
        select $"firewall-cmd --permanent --add-rich-rule='rule family={family} source address={peer} "
            + $"port port={port} protocol={open.Key} accept'",
        FirewallChecks.Reload,
    ];
}
