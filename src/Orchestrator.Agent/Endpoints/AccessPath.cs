using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Endpoints;

/// <summary>A way to reach a service: by its virtual IP, or by a published port on all addresses or on one address of
/// the machine. Each way has its own sets and maps in the nftables table.</summary>
/// <param name="Map">The name of the map from a destination to the chain that chooses a backend.</param>
/// <param name="Refused">The name of the set of destinations without a backend. Connections to them are
/// refused.</param>
/// <param name="Backends">The name of the map from a destination and a place in the round robin to a backend.</param>
internal sealed record AccessPath(string Map, string Refused, string Backends)
{
    public static readonly AccessPath VirtualIp = new("virtual_ips", "refused_ips", "ip_backends");
    public static readonly AccessPath Port = new("ports", "refused_ports", "port_backends");
    public static readonly AccessPath AddressPort =
        new("address_ports", "refused_address_ports", "address_port_backends");

    /// <summary>The set of destinations without a backend whose service has <c>x-orc-sleep</c>.</summary>
    public string Sleeping => $"sleeping_{Map}";

    /// <summary>The set in which the kernel records the sleeping destinations that clients have called.</summary>
    public string Called => $"called_{Map}";

    /// <summary>The chain for connections to a destination without a backend.</summary>
    public string Unserved => $"unserved_{Map}";

    public static AccessPath Of(Element route) =>
        route.Set == VirtualIp.Map ? VirtualIp : route.Set == Port.Map ? Port : AddressPort;

    public static string ChainOf(Element route) =>
        (route.Set == VirtualIp.Map ? "vip_" : "port_") + route.Key.Replace(" . ", "_", StringComparison.Ordinal).Replace('.', '_').Replace(':', '_');

    public string RuleText(IpVersion ip, string key, Choice choice) => this == VirtualIp
        ? $"dnat to {ip.Name} daddr . {choice.ToText(ip)} map @{Backends}"
        : $"meta l4proto {ProtocolOf(key)} dnat {ip.Name} to {(this == AddressPort ? $"{ip.Name} daddr . " : "")}meta l4proto . th dport . {choice.ToText(ip)} map @{Backends}";

    /// <summary>Returns a rule with the effect of <see cref="RuleText"/>, which has the backends in a map of its own.
    /// All versions of libnftables understand it.</summary>
    /// <param name="turns">The elements of the map, such as "0 : 10.160.16.2".</param>
    public string PortableRuleText(IpVersion ip, string key, Choice choice, IEnumerable<string> turns)
    {
        var action = this == VirtualIp ? "dnat" : $"meta l4proto {ProtocolOf(key)} dnat {ip.Name} addr . port";
        return $"{action} to {choice.ToText(ip)} map {{ {string.Join(", ", turns)} }}";
    }

    /// <summary>Builds the same rule as <see cref="RuleText"/>, but in the binary form that the kernel accepts
    /// directly. The program nft reads the text form.</summary>
    public NftablesRule Rule(IpVersion ip, string key, Choice choice)
    {
        var rule = new NftablesRule(ip.IsSix);
        if (this == VirtualIp)
            return choice.AddTo(rule.LoadDestination(0), rule.AddressRegisters).LookUp(0, Backends).SendTo(0);
        rule.LoadProtocol(0).Expect(0, (byte)Element.ProtocolOf(ProtocolOf(key)));
        var next = this == AddressPort ? rule.AddressRegisters : 0;
        if (this == AddressPort)
            rule.LoadDestination(0);
        rule.LoadProtocol(next++).LoadDestinationPort(next++);
        return choice.AddTo(rule, next).LookUp(0, Backends).SendTo(0, rule.AddressRegisters);
    }

    private static string ProtocolOf(string key) => key.Split(" . ")[^2];
}
