using System.Globalization;
using System.Net;
using System.Text;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Endpoints;

/// <summary>The rules that one service, container or network adds to the nftables table.</summary>
/// <param name="Routes">For each virtual IP or published port, the way in which nftables chooses a backend.</param>
/// <param name="Elements">The elements of all other sets and maps of the table, with their values. In a set the value
/// is empty.</param>
public sealed record Rules(IReadOnlyDictionary<Element, Choice> Routes, IReadOnlyDictionary<Element, string> Elements)
{
    public static Rules None { get; } = new(new Dictionary<Element, Choice>(), new Dictionary<Element, string>());

    /// <summary>
    /// The number of places in the round robin of the backends. It is 0 if there is no backend. It is also 0 if each
    /// client always gets the same backend, because then there is no round robin.
    /// </summary>
    public int Turns => Routes.Values.Where(c => !c.ByClient).Select(c => c.Count).DefaultIfEmpty().Max();
}

/// <summary>Stores the wanted content of the nftables table, and the changes since the kernel was last updated. The
/// content belongs to owners, such as "service ID" or "machine". This class is not thread-safe.</summary>
public sealed class Ruleset(bool ipv6 = false)
{
    public const string Table = "orchestrator";

    /// <summary>
    /// The set in which the kernel records the backends to which it has sent UDP packets. If a backend that leaves is
    /// not in this set, the slow search for its connections is not needed.
    /// </summary>
    public const string UdpReached = "udp_reached";

    private static readonly ElementSet[] s_sets =
    [
        new(AccessPath.VirtualIp.Map, [ElementPart.Address], LeadsToChains: true),
        new(AccessPath.Port.Map, [ElementPart.Protocol, ElementPart.Port], LeadsToChains: true),
        new(AccessPath.AddressPort.Map, [ElementPart.Address, ElementPart.Protocol, ElementPart.Port],
            LeadsToChains: true),
        new(AccessPath.VirtualIp.Backends, [ElementPart.Address, ElementPart.Turn], [ElementPart.Address]),
        new(AccessPath.Port.Backends, [ElementPart.Protocol, ElementPart.Port, ElementPart.Turn],
            [ElementPart.Address, ElementPart.Port]),
        new(AccessPath.AddressPort.Backends,
            [ElementPart.Address, ElementPart.Protocol, ElementPart.Port, ElementPart.Turn],
            [ElementPart.Address, ElementPart.Port]),
        new(AccessPath.VirtualIp.Refused, [ElementPart.Address]),
        new(AccessPath.Port.Refused, [ElementPart.Protocol, ElementPart.Port]),
        new(AccessPath.AddressPort.Refused, [ElementPart.Address, ElementPart.Protocol, ElementPart.Port]),
        new("networks", [ElementPart.Address], [ElementPart.Address]),
        new("within", [ElementPart.Address, ElementPart.Address]),
        new("gateways", [ElementPart.Address]),
        new("inner_gateways", [ElementPart.Address]),
        new("hairpins", [ElementPart.Address, ElementPart.Address]),
        new("kept_sources", [ElementPart.Address, ElementPart.Protocol, ElementPart.Port]),
        new("kept_clients", [ElementPart.Address, ElementPart.Protocol, ElementPart.Port]),
        new("node_hosts", [ElementPart.Address]),
        new("guarded", [ElementPart.Address]),
        new("callers", [ElementPart.Address, ElementPart.Address]),
        new("guarded_ports", [ElementPart.Protocol, ElementPart.Port]),
        new("nodes", [ElementPart.Address]),
        new(MachinePorts.Set, [ElementPart.Protocol, ElementPart.Port]),
        new(MachinePorts.AddressSet, [ElementPart.Address, ElementPart.Protocol, ElementPart.Port]),
        .. PortLimits.Sets,
        .. SmallNetworks.Sets,
        .. WakeRules.Sets,
    ];

    private static readonly Dictionary<string, ElementSet> s_byName = s_sets.ToDictionary(s => s.Name);

    private readonly IpVersion _ip = ipv6 ? IpVersion.Six : IpVersion.Four;
    private readonly Dictionary<string, Rules> _byOwner = new(StringComparer.Ordinal);
    private readonly Claims<Choice> _routes = new();
    private readonly Claims<string> _elements = new();

    public IEnumerable<string> Owners => _byOwner.Keys;

    /// <summary>The published UDP ports whose packets have a new destination since the rules were last sent to the
    /// kernel. Either the service got its first backend, or a program of this machine began or stopped to listen on the
    /// port. The kernel must forget the earlier destination of each client.</summary>
    public IEnumerable<ushort> NewUdpPorts =>
        from key in _routes.Changes.Where(r => r is { Before: null or { Count: 0 }, Now.Count: > 0 }).Select(r => r.Key)
            .Concat(_elements.Changes.Select(e => e.Key).Where(k => k.Set is MachinePorts.Set or MachinePorts.AddressSet)).Select(k => k.Key)
        where key.Contains("udp", StringComparison.Ordinal)
        select ushort.Parse(key[(key.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture);

    /// <summary>
    /// True if a port was published, or is no longer published, since the rules were last sent to the kernel.
    /// </summary>
    public bool HasOtherPorts =>
        _routes.Changes.Any(r => AccessPath.Of(r.Key) != AccessPath.VirtualIp && r.Before is null != r.Now is null);

    /// <summary>All published ports, as <see cref="MachinePorts.Name"/> writes them.</summary>
    public IReadOnlySet<string> Ports => _routes.All.Where(r => AccessPath.Of(r.Key) != AccessPath.VirtualIp)
        .Select(r => r.Key.Set == AccessPath.Port.Map ? r.Key.Key
            : r.Key.Key[(r.Key.Key.IndexOf(' ', StringComparison.Ordinal) + 3)..]).ToHashSet(StringComparer.Ordinal);

    public Rules Of(string owner) => _byOwner.GetValueOrDefault(owner, Rules.None);

    /// <summary>
    /// Replaces the rules of this owner, such as "machine" or "service ID". If two owners set the same key, the value
    /// of the owner whose name sorts first is used.
    /// </summary>
    public void Put(string owner, Rules rules)
    {
        var before = Of(owner);
        _routes.Replace(owner, before.Routes, rules.Routes);
        _elements.Replace(owner, before.Elements, rules.Elements);
        if (ReferenceEquals(rules, Rules.None))
            _byOwner.Remove(owner);
        else
            _byOwner[owner] = rules;
    }

    /// <summary>Marks all changes as applied to the kernel.</summary>
    public void MarkApplied()
    {
        _routes.MarkApplied();
        _elements.MarkApplied();
    }

    /// <summary>
    /// Writes one nft transaction that replaces the whole table. Open connections survive, because the kernel keeps
    /// their backends in its connection table.
    /// </summary>
    /// <param name="isPortable">True for a text that old versions of libnftables understand. Its chains ignore later
    /// changes of backends, so <see cref="ToSharedMaps"/> must follow.</param>
    public string ToWhole(bool isPortable = false)
    {
        var text = new StringBuilder($"add table {_ip.Name} {Table}\ndelete table {_ip.Name} {Table}\ntable {_ip.Name} {Table} {{\n");
        foreach (var set in s_sets.Where(s => !isPortable || !s.HasTurns))
            text.Append(CultureInfo.InvariantCulture, $"  {set.Declare(_ip)}\n");
        text.Append(Constant(_ip));
        var routes = _routes.All.OrderBy(r => r.Key.Set, StringComparer.Ordinal).ThenBy(r => r.Key.Key, StringComparer.Ordinal).ToList();
        foreach (var (key, choice) in routes.Where(r => r.Value.Count > 0))
        {
            var chain = $"{_ip.Name} {Table} {AccessPath.ChainOf(key)}";
            text.Append(CultureInfo.InvariantCulture,
                $"add chain {chain}\nadd rule {chain} {RuleText(key, choice, isPortable)}\n");
        }
        var elements = _elements.All.Where(e => !isPortable || !HasTurns(e.Key))
            .Concat(routes.Select(r => ElementOf(r.Key, r.Value)));
        foreach (var set in elements.GroupBy(e => e.Key.Set).OrderBy(g => g.Key, StringComparer.Ordinal))
            text.Append(CultureInfo.InvariantCulture, $"add element {_ip.Name} {Table} {set.Key} {{ {string.Join(", ", set.Select(ToText).Order(StringComparer.Ordinal))} }}\n");
        return text.ToString();
    }

    /// <summary>Builds one transaction that adds the maps of backends, and makes all chains use them.</summary>
    public NftablesTransaction ToSharedMaps()
    {
        var transaction = new NftablesTransaction(Table, _ip.IsSix);
        foreach (var set in s_sets.Where(s => s.HasTurns))
            set.AddTo(transaction, _ip);
        foreach (var set in _elements.All.Where(e => HasTurns(e.Key)).GroupBy(e => e.Key.Set))
            transaction.AddElements(set.Key, set.Select(e => Encode(e.Key, e.Value)));
        foreach (var (key, choice) in _routes.All.Where(r => r.Value.Count > 0))
            PutChain(transaction, key, isNew: false, choice);
        return transaction;
    }

    /// <summary>
    /// Replaces the IPv4 addresses in the rules by their IPv6 counterparts. Rules with an address that has no
    /// counterpart are left out.
    /// </summary>
    internal static Rules Translate(Rules rules, Func<IPAddress, IPAddress?> other)
    {
        var elements = new Dictionary<Element, string>();
        foreach (var (key, value) in rules.Elements)
            if (Translate(key, other) is { } element && (value.Length == 0 ? "" : ElementSet.Translate(s_byName[key.Set].Value!, value, other)) is { } there)
                elements[element] = there;
        var routes = new Dictionary<Element, Choice>();
        foreach (var (key, choice) in rules.Routes)
            if (Translate(key, other) is { } route && IsWhole(route, choice, elements))
                routes[route] = choice;
        return routes.Count + elements.Count == 0 ? Rules.None : new(routes, elements);
    }

    /// <summary>Builds one transaction with the changes since the last update of the kernel.</summary>
    public NftablesTransaction ToChanges()
    {
        var transaction = new NftablesTransaction(Table, _ip.IsSix);
        var routes = _routes.Changes.ToList();
        foreach (var (key, before, now) in routes.Where(r => r.Now is { Count: > 0 }))
            PutChain(transaction, key, isNew: before is not { Count: > 0 }, now!);
        var elements = _elements.Changes.Concat(routes.SelectMany(ElementsOf)).ToList();
        foreach (var set in elements.Where(e => e.Before is not null).GroupBy(e => e.Key.Set))
            transaction.DeleteElements(set.Key, set.Select(e => new NftablesElement(ElementSet.Encode(_ip, s_byName[set.Key].Key, e.Key.Key))));
        foreach (var set in elements.Where(e => e.Now is not null).GroupBy(e => e.Key.Set))
            transaction.AddElements(set.Key, set.Select(e => Encode(e.Key, e.Now!)));
        foreach (var (key, _, _) in routes.Where(r => r is { Before.Count: > 0, Now: null or { Count: 0 } }))
            transaction.DeleteChain(AccessPath.ChainOf(key));
        return transaction;
    }

    private static Element? Translate(Element element, Func<IPAddress, IPAddress?> other) =>
        ElementSet.Translate(s_byName[element.Set].Key, element.Key, other) is { } key ? element with { Key = key } : null;

    // Returns whether the IPv6 table can contain a route, which is a virtual IP or a published port. A published port
    // has no address of its own, so it belongs there only if its backends have IPv6 addresses.
    private static bool IsWhole(Element route, Choice choice, Dictionary<Element, string> elements) =>
        choice.Count > 0 ? elements.ContainsKey(new(AccessPath.Of(route).Backends, $"{route.Key} . 0"))
            : AccessPath.Of(route) == AccessPath.VirtualIp;

    // Returns the part of the table that is always the same. Some rules refuse connections to certain destinations.
    // They must run before other rules replace the destination by a backend. In the sets, a network is named by the
    // first address of its subnet.
    private static string Constant(IpVersion version)
    {
        var (ip, mask) = (version.Name, version.Mask(16));
        return $$"""
              set udp_reached { typeof {{ip}} daddr; size 65535; flags dynamic; }
              chain refuse {
                meta l4proto tcp reject with tcp reset
                {{version.RefuseSctp}}
                reject
              }
            {{WakeRules.Chains(version)}}
            {{RefusingPorts(version)}}
              chain refusing {
                {{version.PassBy}}
                {{ip}} daddr @refused_ips goto {{AccessPath.VirtualIp.Unserved}}
                {{ip}} daddr != @inner_gateways meta l4proto { tcp, udp, sctp } fib daddr type local goto refuse_port
              }
              chain refusing_vanished {
                {{ip}} daddr != @gateways {{ip}} daddr & {{mask}} . {{ip}} daddr & {{mask}} @within fib daddr oif missing goto refuse
            {{SmallNetworks.ForEach(version, $"    {ip} daddr != @gateways {ip} daddr & MASK . {ip} daddr & MASK @withinSIZE fib daddr oif missing goto refuse\n")}}
              }
              chain balance_port {
            {{OfMachine(ip)}}
                {{ip}} daddr . meta l4proto . th dport vmap @address_ports
                meta l4proto . th dport vmap @ports
              }
              chain balancing {
                {{version.PassBy}}
                {{ip}} daddr vmap @virtual_ips
                {{ip}} daddr != @inner_gateways meta l4proto { tcp, udp, sctp } fib daddr type local goto balance_port
              }
              chain strangers {
                {{ip}} saddr @node_hosts return
                {{ip}} saddr & {{mask}} . {{ip}} saddr & {{mask}} @within return
            {{SmallNetworks.ForEach(version, $"    {ip} saddr & MASK . {ip} saddr & MASK @withinSIZE return\n")}}
                fib saddr type != local accept
              }
            {{SmallNetworks.ForEach(version, $"  chain answeringSIZE {{\n{Answering(ip, "MASK", "SIZE")}  }}\n")}}
              chain answering {
                meta l4proto udp add @udp_reached { {{ip}} daddr }
                {{RelayedClients.Rules(version)}}
            {{SmallNetworks.ForEach(version, $"    {ip} daddr & MASK . {ip} daddr & MASK @withinSIZE goto answeringSIZE\n")}}
            {{Answering(ip, mask, "")}}
              }
              chain guarding {
                ct original zone != 0 return
                {{ip}} saddr & {{version.Last(255)}} == {{version.Last(1)}} return
                {{ip}} saddr @nodes return
                {{ip}} saddr . {{ip}} daddr != @callers goto refuse
              }
              chain refuse_forwarded {
                type filter hook prerouting priority -110;
                ct state new jump refusing
                ct state new tcp flags & (fin | syn | rst | ack) != syn jump refusing_vanished
                {{WakeRules.Hush(version)}}
              }
              chain refuse_own { type filter hook output priority -110; ct state new jump refusing; }
              chain balance_forwarded { type nat hook prerouting priority dstnat; jump balancing; }
              chain balance_own { type nat hook output priority -100; jump balancing; }
              chain guard { type filter hook forward priority filter; ct state new iifname "orc*" {{ip}} daddr @guarded jump guarding; }
              chain answer_here { type nat hook postrouting priority srcnat; ct status dnat jump answering; }
            }

            """;
    }

    private static string RefusingPorts(IpVersion ip) => $$"""
        {{PortLimits.Chain(ip)}}
          chain refuse_port {
        {{OfMachine(ip.Name)}}
            {{PortLimits.Jump}}
            iifname "orcv*" meta l4proto . th dport @guarded_ports goto refuse
            {{ip.Name}} daddr . meta l4proto . th dport @refused_address_ports goto {{AccessPath.AddressPort.Unserved}}
            meta l4proto . th dport @refused_ports goto {{AccessPath.Port.Unserved}}
          }
        """;

    private static string OfMachine(string ip) => $"""
            {ip} daddr . meta l4proto . th dport @{MachinePorts.AddressSet} return
            meta l4proto . th dport @{MachinePorts.Set} return
        """;

    private static string Answering(string ip, string mask, string size) => $"""
            {ip} saddr . {ip} daddr @hairpins snat to {ip} daddr & {mask} map @networks{size}
            {ip} saddr & {mask} . {ip} daddr & {mask} @within{size} return
            {ip} daddr . meta l4proto . th dport @kept_sources fib saddr type != local return
            {ip} daddr . meta l4proto . th dport @kept_clients jump strangers
            snat to {ip} daddr & {mask} map @networks{size}

        """;

    private static bool HasTurns(Element element) => s_byName[element.Set].HasTurns;

    private string RuleText(Element route, Choice choice, bool isPortable)
    {
        var path = AccessPath.Of(route);
        if (!isPortable)
            return path.RuleText(_ip, route.Key, choice);
        var turns = from turn in Enumerable.Range(0, choice.Count)
                    let backend = _elements.Find(new Element(path.Backends, $"{route.Key} . {turn}"))
                    where backend is not null
                    select $"{turn} : {backend}";
        return path.PortableRuleText(_ip, route.Key, choice, turns);
    }

    private void PutChain(NftablesTransaction transaction, Element route, bool isNew, Choice choice)
    {
        var chain = AccessPath.ChainOf(route);
        if (isNew)
            transaction.AddChain(chain);
        else
            transaction.ClearChain(chain);
        transaction.AddRule(chain, AccessPath.Of(route).Rule(_ip, route.Key, choice));
    }

    private static (Element Key, string Value) ElementOf(Element route, Choice choice) =>
        choice.Count == 0 ? (new(AccessPath.Of(route).Refused, route.Key), "") : (route, AccessPath.ChainOf(route));

    // Returns the elements of nftables maps that the change of a destination adds or removes. There are none if the
    // destination had backends before and still has some. The maps then lead to the same chain, and only the rule in
    // that chain is replaced.
    private static IEnumerable<(Element Key, string? Before, string? Now)> ElementsOf((Element Key, Choice? Before, Choice? Now) route)
    {
        if (route is { Before.Count: > 0, Now.Count: > 0 })
            yield break;
        if (route.Before is { } before)
            yield return (ElementOf(route.Key, before).Key, ElementOf(route.Key, before).Value, null);
        if (route.Now is { } now)
            yield return (ElementOf(route.Key, now).Key, null, ElementOf(route.Key, now).Value);
    }

    private static string ToText((Element Key, string Value) element) =>
        element.Value.Length == 0 ? element.Key.Key : $"{element.Key.Key} : {(s_byName[element.Key.Set].LeadsToChains ? "goto " : "")}{element.Value}";

    private NftablesElement Encode(Element element, string value)
    {
        var set = s_byName[element.Set];
        var key = ElementSet.Encode(_ip, set.Key, element.Key);
        return set.LeadsToChains ? new(key, Goto: value) : new(key, set.Value is { } parts ? ElementSet.Encode(_ip, parts, value) : null);
    }
}
