using System.Net;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Engine.Networks;
using Orchestrator.Model.Egress;

namespace Orchestrator.Agent.Egress;

/// <summary>Writes the commands for nftables. No text of a user gets into them, only hashes and numbers.</summary>
internal static class EgressRules
{
    public const string Table = "orchestrator_egress", BaseChain = "leaving", GatePrefix = Table + "_";

    private const string Here = "inet " + Table, WithPorts = "meta l4proto { tcp, udp }";
    private const string ToThisMachine = "fib daddr type { local, broadcast, anycast, multicast }";

    /// <summary>The chain comes before those that drop packets silently or replace their destination.</summary>
    public const string Base = $$"""
        table {{Here}} {
          map links { type ifname : verdict; }
          chain {{BaseChain}} { type filter hook prerouting priority -160; iifname vmap @links; }
        }

        """;

    private static readonly (string Ip, string Type)[] s_versions = [("ip", "ipv4_addr"), ("ip6", "ipv6_addr")];

    /// <summary>Closes the metadata services to containers without a list. The lists have decided about the others.
    /// Some clouds have their name and time servers at the same address, which stay open.</summary>
    public static string Close(IEnumerable<AddressBlock> metadata) => Rules(BaseChain, metadata.GroupBy(VersionOf)
        .Select(alike => $"{alike.Key} daddr {{ {string.Join(", ", alike)} }} iifname \"orc*\" "
            + $"tcp dport != {EgressEntry.DnsPort} reject with tcp reset"));

    public static string NameOf(string kind, string id) =>
        $"{kind}_{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)))[..20]}";

    public static string SetOf(LimitedReplica replica, Destination destination) =>
        $"{replica.Key}_{(destination.Port == 0 ? "hosts" : "ports")}_{(destination.IsIpv6 ? "ip6" : "ip")}";

    public static IEnumerable<string> ResolvedSets(LimitedReplica replica) =>
        s_versions.SelectMany(v => new[] { $"{replica.Key}_hosts_{v.Ip}", $"{replica.Key}_ports_{v.Ip}" });

    public static IEnumerable<string> RefusedSets(LimitedReplica replica) =>
        s_versions.Select(v => $"{replica.Key}_refused_{v.Ip}");

    public static string RemoveTable(string family, string name) =>
        $"add table {family} {name}\ndelete table {family} {name}\n";

    /// <summary>Accepts packets to the members of a network. Nodes have addresses there, but are no members.</summary>
    public static string PutNetwork(string id, IEnumerable<NetworkPlan> plans)
    {
        var (nodes, members) = (new List<string>(), new List<string>());
        foreach (var plan in plans)
            foreach (var network in plan.Networks.Where(n => n.Id == id))
            {
                var gateways = GatewaysIn(plan, network);
                nodes.Add($"ip daddr {{ {string.Join(", ", gateways)} }} return");
                members.Add($"ip daddr {network.Subnet} accept");
                if (network.Ipv6 is not { } prefix)
                    continue;
                nodes.Add($"ip6 daddr {{ {string.Join(", ", gateways.Select(g => Ipv6.Of(prefix, g)))} }} return");
                members.Add($"ip6 daddr {Ipv6.Of(prefix, network.Subnet)} accept");
            }
        var chain = NameOf("network", id);
        return $"add chain {Here} {chain}\nflush chain {Here} {chain}\n" + Rules(chain, nodes.Union(members));
    }

    /// <summary>Returns whether the rules of <see cref="PutNetwork"/> let a replica reach this address.</summary>
    public static bool IsMember(LimitedReplica replica, NetworkPlan plan, IPAddress address) =>
        plan.Networks.Where(network => replica.NetworkIds.Contains(network.Id)).Any(network =>
            (network.Subnet.Contains(address) || network.Ipv6?.Contains(address) == true)
            && !GatewaysIn(plan, network).Exists(gateway => gateway.Equals(address)
                || (network.Ipv6 is { } prefix && Ipv6.Of(prefix, gateway).Equals(address))));

    public static string RemoveNetwork(string id) => RemoveChain(NameOf("network", id));

    /// <summary>The gate passes the frames of these links on to the chains, see <c>LinkBlock</c>.</summary>
    /// <param name="inner">The public addresses of the cluster.</param>
    public static string Add(
        LimitedReplica replica, IEnumerable<string> links, IEnumerable<AddressBlock> inner, long nowMs) =>
        string.Concat(
        [
            $"add counter {Here} {replica.Key}\n",
            .. s_versions.Select(v => Sets(replica.Key, v.Ip, v.Type)),
            .. replica.Resolved.Alive(nowMs).Select(known => Element(replica, known.Destination, known.LeftMs)),
            .. Chains(replica, inner)
                .Select(chain => $"add chain {Here} {chain.Name}\n{Rules(chain.Name, chain.Rules)}"),
            .. replica.Links.Select(link => $"add element {Here} links {{ \"{link}\" : jump {replica.Key} }}\n"),
            $"add table netdev {GatePrefix}{replica.Key}\n",
            .. links.Select(link => Gate(GatePrefix + replica.Key, link)),
        ]);

    public static string Remove(LimitedReplica replica) => string.Concat(
    [
        RemoveTable("netdev", GatePrefix + replica.Key),
        .. replica.Links.Select(link => $"delete element {Here} links {{ \"{link}\" }}\n"),
        .. Chains(replica, []).Reverse().Select(chain => RemoveChain(chain.Name)),
        .. ResolvedSets(replica).Concat(RefusedSets(replica)).Select(set => $"delete set {Here} {set}\n"),
        $"delete counter {Here} {replica.Key}\n",
    ]);

    private static List<IPAddress> GatewaysIn(NetworkPlan plan, ClusterNetwork network) =>
    [
        .. plan.Peers.Select(peer => peer.Number).Append(plan.Number).Order()
            .Select(number => Addressing.PartOf(network, number)?.Gateway).OfType<IPAddress>().Distinct(),
    ];

    private static string Gate(string table, string link) => $$"""
        add chain netdev {{table}} {{link}} { type filter hook ingress device "{{link}}" priority 0; }
        add rule netdev {{table}} {{link}} meta protocol { ip, ip6 } meta pkttype set host

        """;

    private static string Sets(string key, string ip, string type) => $$"""
        add set {{Here}} {{key}}_hosts_{{ip}} { type {{type}}; flags timeout; }
        add set {{Here}} {{key}}_ports_{{ip}} { type {{type}} . inet_service; flags timeout; }
        add set {{Here}} {{key}}_refused_{{ip}} { type {{type}} . inet_service; size 16; flags dynamic; timeout 30s; }

        """;

    private static string Element(LimitedReplica replica, Destination destination, long leftMs)
    {
        var key = destination.Port == 0 ? $"{destination.Address}" : $"{destination.Address} . {destination.Port}";
        return $"add element {Here} {SetOf(replica, destination)} {{ {key} timeout {(leftMs / 1000) + 1}s }}\n";
    }

    // Each chain comes after those that it leads to.
    private static IEnumerable<(string Name, string[] Rules)> Chains(
        LimitedReplica replica, IEnumerable<AddressBlock> inner)
    {
        var key = replica.Key;
        yield return ($"{key}_refuse", Refusing(key));
        foreach (var (i, list) in replica.Lists.Index())
            yield return ($"{key}_list{i}",
                [.. list.Select(Returning).OfType<string>(), .. OfInternet(key, list, inner), $"goto {key}_refuse"]);
        yield return ($"{key}_listed",
            [RefusingDns(key), .. replica.Lists.Select((_, i) => $"jump {key}_list{i}"), "accept"]);
        yield return (key, Deciding(replica));
    }

    private static string[] Deciding(LimitedReplica replica) =>
    [
        // The refusal of a packet with a foreign source would go to that address, and carry the packet's content.
        "fib saddr . iif oif missing drop",
        "ip6 saddr { ::, fe80::/10 } drop",
        "ct state established accept",
        "ct state related meta l4proto { 1, 58 } accept",
        $"{ToThisMachine} goto {replica.Key}_listed",
        .. replica.NetworkIds.Select(id => $"jump {NameOf("network", id)}"),
        RefusingDns(replica.Key),
        .. s_versions.Select(v => $"{v.Ip} daddr @{replica.Key}_hosts_{v.Ip} accept"),
        .. s_versions.Select(v => $"{WithPorts} {v.Ip} daddr . th dport @{replica.Key}_ports_{v.Ip} accept"),
        $"goto {replica.Key}_listed",
    ];

    private static string[] Refusing(string key) =>
    [
        // A late packet of an allowed connection can count as invalid, and a reset would end that connection.
        "ct state invalid drop",
        .. s_versions.Select(v => $"{WithPorts} update @{key}_refused_{v.Ip} {{ {v.Ip} daddr . th dport }}"),
        $"counter name \"{key}\"",
        "meta l4proto tcp reject with tcp reset",
        "reject",
    ];

    private static string RefusingDns(string key) => $"{WithPorts} th dport {EgressEntry.DnsPort} goto {key}_refuse";

    private static string? Returning(EgressEntry entry)
    {
        if (entry.Network is not { } network)
            return null;
        return $"{VersionOf(network)} daddr {network} {ReturningAtPort(entry)}";
    }

    private static string ReturningAtPort(EgressEntry entry) =>
        entry.Port == 0 ? "return" : $"{WithPorts} th dport {entry.Port} return";

    private static string VersionOf(AddressBlock network) => network.IsIpv6 ? "ip6" : "ip";

    private static IEnumerable<string> OfInternet(
        string key, IReadOnlyList<EgressEntry> list, IEnumerable<AddressBlock> inner)
    {
        if (!list.Any(entry => entry.IsInternet))
            return [];
        // The networks of a set must not overlap, and those of one size never do.
        var closed = PrivateNetworks.All.Union(inner).GroupBy(network => (Ip: VersionOf(network), network.Prefix))
            .Select(alike => $"{alike.Key.Ip} daddr {{ {string.Join(", ", alike)} }}");
        return closed.Append(ToThisMachine).Select(match => $"{match} goto {key}_refuse")
            .Concat(list.Where(entry => entry.IsInternet).Select(ReturningAtPort));
    }

    private static string Rules(string chain, IEnumerable<string> rules) =>
        string.Concat(rules.Select(rule => $"add rule {Here} {chain} {rule}\n"));

    private static string RemoveChain(string chain) => $"flush chain {Here} {chain}\ndelete chain {Here} {chain}\n";
}
