namespace Orchestrator.Agent.Endpoints;

/// <summary>
/// The rules for services with <c>x-orc-sleep</c>. The kernel records and drops the SYN for a service without a
/// backend, and the client repeats it. A dropped SYN leaves no entry in the table of connections.
/// </summary>
internal static class WakeRules
{
    /// <summary>The set of replicas whose programs may not listen yet.</summary>
    public const string Starting = "starting_replicas";

    /// <summary>The number of the kernel's log group. Other programs usually take low numbers.</summary>
    public const ushort LogGroup = 28_530;

    private static readonly (AccessPath Path, ElementPart[] Key)[] s_paths =
    [
        (AccessPath.VirtualIp, [ElementPart.Address]),
        (AccessPath.Port, [ElementPart.Protocol, ElementPart.Port]),
        (AccessPath.AddressPort, [ElementPart.Address, ElementPart.Protocol, ElementPart.Port]),
    ];

    public static IEnumerable<AccessPath> Paths => s_paths.Select(p => p.Path);

    public static IEnumerable<ElementSet> Sets =>
        s_paths.Select(p => new ElementSet(p.Path.Sleeping, p.Key))
            .Append(new ElementSet(Starting, [ElementPart.Address]));

    /// <summary>
    /// Returns the command that makes the kernel tell the agent of a call at once. It is not part of the table's own
    /// text, because some kernels lack the log. The sets have the content, so the limit loses nothing in a flood.
    /// </summary>
    public static string Notice(IpVersion ip) =>
        $"add rule {ip.Name} {Ruleset.Table} notice limit rate 10/second burst 10 packets log group {LogGroup}\n";

    /// <summary>Returns the sets of calls and the chains, as a part of the table's text.</summary>
    public static string Chains(IpVersion ip) => $$"""
          chain notice {
          }
          chain hushing {
            ct status dnat drop
            {{ip.Name}} daddr != @gateways drop
          }
        {{string.Concat(s_paths.Select(p => Unserved(p.Path, KeyText(ip, p.Key))))}}
        """;

    /// <summary>
    /// Returns the rule that drops the refusal of a starting replica, so that the client repeats its SYN. Only the
    /// reset that answers a SYN has the sequence number 0. This node's probes and HTTP routes still get it.
    /// </summary>
    public static string Hush(IpVersion ip) =>
        $"tcp flags & rst == rst tcp sequence 0 {ip.Name} saddr @{Starting} jump hushing";

    public static byte[] Encode(IpVersion ip, AccessPath path, string key) =>
        ElementSet.Encode(ip, s_paths.First(p => p.Path == path).Key, key);

    private static string Unserved(AccessPath path, string key) => $$"""
          set {{path.Called}} { typeof {{key}}; size 65535; flags dynamic; }
          chain {{path.Unserved}} {
            {{key}} != @{{path.Sleeping}} goto refuse
            meta l4proto != tcp goto refuse
            tcp flags & (fin | syn | rst | ack) != syn goto refuse
            add @{{path.Called}} { {{key}} }
            jump notice
            drop
          }

        """;

    private static string KeyText(IpVersion ip, ElementPart[] key) => string.Join(" . ", key.Select(part => part switch
    {
        ElementPart.Address => $"{ip.Name} daddr",
        ElementPart.Protocol => "meta l4proto",
        _ => "th dport",
    }));
}
